# The lab, and what runs on it. make help-lab lists the targets; e2e/lab/README.md describes the lab.

# make chaos, in place of the profile: FENCING is lease or acknowledgements. AUTO_REINIT=1 leaves every repair to the operator.
FENCING     ?=
AUTO_REINIT ?=
# make e2e: how long tests saturate the cores.
SATURATION ?= 2m
# make soak: how long it runs, from 30m to 2h.
SOAK ?= 1h

##@ The lab
.PHONY: lab-up lab-down bin/kubectl demo-prepare demo-operator demo-program demo-programs demo-downloads
lab-up: bin/kubectl ## Start the lab, a local Kubernetes, or add nodes (NODES=3)
	@$(LAB) up --nodes $(NODES)
	@echo "export KUBECONFIG=$$($(LAB) kubeconfig)"

lab-down: ## Stop the lab
	@$(LAB) down

# The lab's kubectl, for machines without one.
bin/kubectl:
	@$(call link,$$($(LAB) programs)/kubectl)

# The lab compiles after the operator, when Go's build cache has most of what it needs.
demo-prepare:
	@mkdir -p dist && : >dist/demo.log
	@echo "Details are in dist/demo.log. With empty caches, compiling takes some minutes."
	@$(GO_COMPILE) -C e2e build -ldflags '-s -w' -o ../bin/prepare ./demo/prepare
	@bin/prepare 'download the servers=demo-downloads' 'install an S3 server=s3-server' 'compile the operator=demo-operator'
	@bin/prepare 'compile the demo=demo-program' $(if $(and $(CONTEXT),$(filter-out bin/kubectl,$(KUBECTL))),,'build the lab=bin/kubectl')

# Waits for the launcher, which compiles the standard library meanwhile. The demo compiles the plugin later.
demo-operator:
	@$(call download,.,./cmd/...)
	@$(LAB) launcher
	@$(MAKE) image PROGRAMS='operator instance'

demo-program:
	@cd e2e && $(TELL) "compiling the demo" $(GO_BUILD) -ldflags '-s -w' -o ../bin/demo ./demo

demo-programs: image demo-program

demo-downloads:
	@$(if $(CONTEXT),,$(LAB) build --download-only)
	@$(if $(CONTEXT),,$(if $(mariadb),$(LAB) mariadb-image 11.8 >/dev/null,$(if $(older-mysql),$(LAB) mysql-image $(older-mysql) >/dev/null)))

##@ Tests on the lab
.PHONY: test-lab test-demo test-e2e test-up e2e soak chaos test-lab-end test-cgroup2
# A running lab is reused, grown to three nodes and left running; otherwise one is started and stopped.
test-lab: bin/kubectl ## Run test-demo and test-e2e, and the targets of BESIDE (test-unit) in parallel
	@.ci/with-lab .ci/layers test-demo test-e2e -- $${BESIDE-test-unit}

test-demo: bin/kubectl ## Run the demo and check that no acknowledged write is lost
	@.ci/with-lab $(MAKE) demo || { tail -n 60 dist/demo.log; exit 1; }

# Without -v, the log of a failed test is printed under its name, not among those of the tests that ran beside it.
# The sweeps have no test of the quick tier. -p 1 keeps the two packages from using the lab at once.
test-e2e: build image bin/kubectl ## Run one end-to-end test for each feature
	@cd e2e && CNMSQL_FEATURE=$(FEATURE) CNMSQL_FLAVOR=$(FLAVOR) CNMSQL_MARIADB_VERSION=$(MARIADB_VERSION) CNMSQL_MYSQL_VERSION=$(MYSQL_VERSION) CNMSQL_SATURATION=$(SATURATION) \
	  CNMSQL_LAB="$(CURDIR)"/$(LAB) CNMSQL_OPERATOR_ARCHIVE="$(CURDIR)"/bin/operator.tar CNMSQL_BIN="$(CURDIR)"/bin \
	  $(TELL) "running the end-to-end tests" ../.ci/with-lab $(GO_TEST) -count=1 -timeout 3h $(if $(CNMSQL_TEST_ALL)$(E2E),-v -p 1 ./suite ./sweeps,./suite) $(E2E)

# Without CNMSQL_OPERATOR_ARCHIVE, the suite installs the operator and the plugin with make up.
test-up: bin/kubectl ## Run make up and the guide's laptop variant, on a lab of one node
	@cd e2e && NODES=1 ON_DISK=1 CNMSQL_LAB="$(CURDIR)"/$(LAB) CNMSQL_OPERATOR_ARCHIVE= CNMSQL_BIN="$(CURDIR)"/bin \
	  ../.ci/with-lab $(GO_TEST) -count=1 -timeout 1h -v ./suite -run=TestGuideRunsOnALaptop $(E2E)

e2e: ## Run all end-to-end tests (FEATURE= or E2E="-run TestX")
	@CNMSQL_TEST_ALL=1 $(MAKE) test-e2e

soak: ## Run both flavors under faults, and check that nothing leaks (SOAK=1h)
	@ON_DISK=1 CNMSQL_SOAK=$(SOAK) $(MAKE) test-e2e E2E="-run TestSoak"

chaos: build image bin/kubectl ## Inject random faults while clients read and write (SEED= DURATION=)
	@cd e2e && $(TELL) "compiling the chaos runner" go build -o ../bin/chaos ./chaos
	@bin/chaos -flavor $(FLAVOR) -mode $(MODE) -mariadb-version $(MARIADB_VERSION) -mysql-version '$(MYSQL_VERSION)' -archive bin/operator.tar -nodes $${NODES:-3} -seed $(SEED) -duration $(DURATION) $(if $(ARCHIVE),-archiving) $(if $(SYSBENCH),-sysbench) $(if $(HEAVY),-heavy) $(if $(XA),-xa) $(if $(filter 1,$(PROXY)),-proxy) $(if $(FENCING),-fencing $(FENCING)) $(if $(AUTO_REINIT),-auto-reinit) $(if $(SMALLEST),-smallest -instances $(SMALLEST)) $(CHAOS)

test-lab-end: ## Check that a stopped or crashed lab leaves nothing behind
	@if $(LAB) status >/dev/null 2>&1; then echo "this check starts its own lab: run make lab-down first" >&2; exit 1; else e2e/lab/check.sh leftovers; fi

test-cgroup2: ## Run a lab node on cgroup v2 under qemu (in no slice)
	@e2e/lab/vm/run.sh

##@ Variables
## FLAVOR=mariadb         for e2e and chaos
## MARIADB_VERSION=10.11  for e2e and chaos
## MYSQL_VERSION=8.4      or 8.0; for e2e and chaos
## MODE=groupReplication  for chaos
## SMALLEST=3             or 2; for chaos on the smallest manifest with that many instances
## HEAVY=1                for chaos
## XA=1                   for chaos
## RACE=1                 for e2e and chaos
## KUBERNETES_VERSION     1.33, 1.34 or 1.36
