# cnmsql. `make help` lists what there is; `make demo` shows it at work.
SHELL := bash
.SHELLFLAGS := -euo pipefail -c
.DEFAULT_GOAL := help
MAKEFLAGS += --no-print-directory

VERSION ?= $(shell git describe --tags --always --dirty 2>/dev/null || echo dev)
IMG     ?= cnmsql/operator:dev
NODES   ?= 1
RUNS    ?= 10
# Of make demo, on the command line only: a context of your kubeconfig to use instead of the lab, and, unless it is kind's, a
# command that imports an image archive into its nodes.
CONTEXT :=
LOAD    :=
# Of make build-installer: which folder of config, and which of config/components (high-availability network-policy).
OVERLAY    ?= default
COMPONENTS ?=
# make release; see docs/releasing.md. REGISTRY and REPOSITORY are read from the command line only.
REGISTRY   :=
REPOSITORY :=
# make release and make krew. The image is built for the Linux platforms.
PLATFORMS  ?= linux/amd64 linux/arm64 darwin/arm64 windows/amd64
# Of make sim and make chaos.
SEED      ?= 1
SCHEDULES ?= 1000000
DURATION  ?= 10m
# Of make sim-recovery, which also takes SEED.
HISTORIES ?= 100000
# Of make test-all and make e2e: one of FEATURES, or empty for all.
FEATURE  ?=
FEATURES := cluster failover maintenance security operator backup mariadb operations group
ifneq ($(filter-out $(FEATURES),$(FEATURE))$(word 2,$(FEATURE)),)
$(error FEATURE must be one of: $(FEATURES))
endif
# Of make demo, e2e, test-mysql, chaos and bench-failover: mysql or mariadb, and MariaDB's series (11.8 or 10.11).
FLAVOR          ?= $(if $(filter mariadb,$(FEATURE)),mariadb,mysql)
MARIADB_VERSION ?= 11.8
# Of make demo, e2e, test-mysql and chaos: 8.0 or 8.4 instead of the lab's 9.7; for test-mysql also an exact version such as 8.4.2.
MYSQL_VERSION   ?=
older-mysql     := $(filter-out 9.7,$(MYSQL_VERSION))
ifneq ($(filter-out mysql mariadb,$(FLAVOR))$(words $(FLAVOR)),1)
$(error FLAVOR must be mysql or mariadb)
endif
mariadb := $(filter mariadb,$(FLAVOR))
# Of make demo, chaos and bench-failover: async or groupReplication.
MODE ?= async
ifneq ($(filter-out async groupReplication,$(MODE))$(words $(MODE)),1)
$(error MODE must be async or groupReplication)
endif
group := $(filter groupReplication,$(MODE))
ifneq ($(and $(mariadb),$(group)$(filter group,$(FEATURE))),)
$(error Group Replication needs FLAVOR=mysql)
endif
# Of make fuzz.
FUZZTIME  ?= 1m
CHECKS    ?= 20000

BIN      := bin
DIST     := dist
PROGRAMS := operator instance kubectl-cnmsql

LAB     := e2e/lab/lab
TOOL    := go tool -modfile=go.tools.mod
# The compiler trades memory for time.
GO_BUILD := env GOGC=$(or $(GOGC),400) go build
TELL    := $(CURDIR)/.ci/tell
KUBECTL ?= $(if $(shell command -v kubectl),kubectl,bin/kubectl)
LDFLAGS := -s -w -X cnmsql.co/operator/cmd/internal/program.version=$(VERSION)
# Programs, tests and tools are built alike, without a path of this checkout in them: what is compiled for one is
# there for the others, and for another checkout.
export CGO_ENABLED := 0
export GOFLAGS := $(filter-out -trimpath -buildvcs=false,$(GOFLAGS)) -trimpath -buildvcs=false
# The modules of this repository that a person works on; the lab's components have their own.
MODULES := . e2e e2e/lab config/helm config/release compat/apidiff

.PHONY: help
help: ## Show this list
	@awk 'BEGIN {FS = ":.*## "} /^##@/ {printf "\n%s\n", substr($$0, 5)} /^[a-z0-9-]+:.*## / {printf "  %-16s %s\n", $$1, $$2}' $(MAKEFILE_LIST)
	@echo
	@echo "  VERSION=$(VERSION) IMG=$(IMG) NODES=$(NODES) (of the demo; three for e2e, chaos and bench-failover)"
	@echo "  FLAVOR=mariadb runs demo, e2e, test-mysql, chaos and bench-failover on MariaDB (MARIADB_VERSION=10.11 for e2e, test-mysql and chaos)"
	@echo "  MODE=groupReplication runs demo, sim, chaos and bench-failover with Group Replication"
	@echo "  MYSQL_VERSION=8.0 or 8.4 runs demo, e2e, test-mysql and chaos on that series (needs micromamba)"
	@echo "  Of the lab: KUBERNETES_VERSION=1.33 (or 1.34, 1.36) CNMSQL_LAB_DNS_TTL=30"

##@ See it
.PHONY: demo demo-down demo-program demo-programs demo-downloads
demo: ## Install, replicate, move and kill the primary, recover a dropped table: on a Kubernetes started here, or on yours (CONTEXT=kind-kind)
	@$(LAB) launcher >/dev/null
	@$(MAKE) -j2 demo-programs demo-downloads
	@$(if $(CONTEXT),$(if $(filter bin/kubectl,$(KUBECTL)),$(MAKE) bin/kubectl),$(MAKE) bin/kubectl)
	@bin/demo -flavor $(FLAVOR) -mode $(MODE) -mysql-version '$(MYSQL_VERSION)' -image $(IMG) -archive bin/operator.tar -nodes $(NODES) -context '$(CONTEXT)' -load '$(LOAD)' $(if $(CNMSQL_OWN_LAB),-delete)

demo-down: $(if $(CONTEXT),demo-program,lab-down) ## Stop the lab; with CONTEXT, delete what the demo created there
	@$(if $(CONTEXT),bin/demo -down -context '$(CONTEXT)')

demo-program:
	@cd e2e && $(TELL) "compiling the demonstration" $(GO_BUILD) -ldflags '-s -w' -o ../bin/demo ./demo

# These two run side by side. The lab compiles after them, when Go's build cache has most of what it needs.
demo-programs: image
	@$(MAKE) demo-program

demo-downloads:
	@$(if $(CONTEXT),,$(LAB) build --download-only)
	@$(if $(CONTEXT),,$(if $(mariadb),$(LAB) mariadb-image 11.8 >/dev/null,$(if $(older-mysql),$(LAB) mysql-image $(older-mysql) >/dev/null)))
	@if command -v micromamba >/dev/null; then e2e/s3/server.sh >/dev/null; fi

##@ Change it
.PHONY: generate manifests drift apidiff fmt lint
generate: ## Write the generated Go code (deep copies)
	@$(TELL) "controller-gen; the first time it is compiled itself, for some minutes" \
	  $(TOOL) controller-gen object paths=./api/... output:object:dir=$(GENERATED)/api/v1alpha1

manifests: ## Write the generated manifests (CRDs, ClusterRole, webhooks) and the chart's copies
	@$(TOOL) controller-gen crd rbac:roleName=operator webhook paths=./api/... paths=./controllers/... paths=./webhooks/... \
	  output:webhook:artifacts:config=$(GENERATED)/config/webhook \
	  output:crd:artifacts:config=$(GENERATED)/config/crd/bases output:rbac:artifacts:config=$(GENERATED)/config/rbac
	@crd=$(GENERATED)/config/crd/bases/mysql.cnmsql.co_clusters.yaml && awk -f config/crd/trim.awk $$crd > $$crd.new && mv $$crd.new $$crd
	@mv $(GENERATED)/config/webhook/manifests.yaml $(GENERATED)/config/webhook/webhooks.yaml
	@sed -i '1s/^---$$/# Generated by make manifests. Do not edit./' $(GENERATED)/config/webhook/webhooks.yaml
	@sed -i '1s/^---$$/# Generated by make manifests. Do not edit.\n---/' $(GENERATED)/config/crd/bases/*.yaml $(GENERATED)/config/rbac/role.yaml
	@config/helm/copy-files.sh $(GENERATED)

# Where they are written. Others may read those of the checkout while they are compared.
GENERATED ?= .
drift: ## Fail if generated files are not what their sources say
	@made=$$(mktemp -d) && trap 'rm -rf "$$made"' EXIT && mkdir -p $$made/api/v1alpha1 $$made/config/crd/bases $$made/config/rbac && \
	$(MAKE) --no-print-directory generate manifests GENERATED=$$made && \
	for f in $$(cd $$made && find . -type f); do \
	  cmp -s $$made/$$f $$f || { echo "$$f is not what its sources say: make generate manifests, and commit it"; exit 1; }; done

apidiff: ## Fail on an incompatible change to the exported Go API since a commit in compat/releases
	@$(TELL) "comparing the Go API with the releases" \
	  go -C compat/apidiff run . -cache "$${CNMSQL_CACHE:-$$HOME/.cache/cnmsql}/apidiff" $(CURDIR)

fmt: ## Format the Go code
	@gofmt -w .

lint: drift apidiff ## Check formatting, generated files, API compatibility, and the code's rules
	@unformatted=$$(gofmt -l .); [ -z "$$unformatted" ] || { echo "not formatted:"; echo "$$unformatted"; exit 1; }
	@for m in $(MODULES); do (cd $$m && $(TELL) "go vet in $$m; the first time it compiles for some minutes" go vet ./...); done
	@for m in $(MODULES); do (cd $$m && $(TELL) "golangci-lint in $$m" $(CURDIR)/.ci/golangci-lint run); done

##@ Test it
.PHONY: test test-all test-lab test-lab-end test-cgroup2 test-unit test-alerts test-envtest test-sim test-e2e sim sim-recovery fuzz test-mysql test-mariadb test-demo e2e chaos bench bench-failover
test: ## Lint, unit, envtest and real-server tests, a short simulation, the demo and one e2e path per feature (what .ci/run calls)
	@BESIDE="test-mysql lint test-unit test-alerts test-sim" .ci/layers test-lab $(if $(CNMSQL_TEST_ALL),test-lab-end test-mariadb) test-envtest

test-all: ## make test with the slow tests and the whole e2e suite (FEATURE=backup: that feature's real-server and e2e tests only)
	@CNMSQL_TEST_ALL=1 $(if $(FEATURE),.ci/layers $(if $(filter mariadb,$(FEATURE)),test-mariadb,test-mysql) e2e,$(MAKE) test)

# In its first half the lab is often idle, though one test needs all of it. What needs no lab runs meanwhile.
test-lab: bin/kubectl ## The layers on the lab, and test-unit beside them; a lab that is up is used, given three nodes, and left; else one is made and ended
	@.ci/with-lab .ci/layers test-demo test-e2e -- $${BESIDE:-test-unit}

test-lab-end: ## What a lab leaves on the machine when it is ended, or crashes: nothing (not while one is up)
	@if $(LAB) status >/dev/null 2>&1; then echo "the lab that is up stays as it is"; else e2e/lab/check.sh leftovers; fi

test-cgroup2: ## One lab node and one Pod on Debian's kernel with cgroup v2 only, under qemu (in neither tier)
	@e2e/lab/vm/run.sh

test-unit: ## Tests that need no set-up (go test ./...)
	@for m in $(MODULES); do (cd $$m && KUBEBUILDER_ASSETS= go test -short -timeout 1h ./...); done

test-alerts: ## Test the alert rules with promtool
	@promtool=$$(.ci/tool promtool); CNMSQL_PROMTOOL=$$promtool go test ./config -run '^TestAlertsInPrometheus$$'

# Not beside the lab: an API server that only gets idle processor time fails its own requests.
test-envtest: $(if $(KUBEBUILDER_ASSETS),,bin/envtest) ## Reconcilers on envtest, with the lab's API server (or on KUBEBUILDER_ASSETS)
	@KUBEBUILDER_ASSETS=$(or $(KUBEBUILDER_ASSETS),$(CURDIR)/bin/envtest) go test -short -timeout 1h \
	  $$(grep -rl --include='*_test.go' 'controllers/internal/testing/apitest"' ./controllers | xargs -n1 dirname | sort -u)

test-sim: ## A short run of make sim
	@$(MAKE) sim MODE=async SCHEDULES=500 DURATION=20s
	@$(MAKE) sim MODE=groupReplication FLAVOR=mysql SCHEDULES=500 DURATION=5s

sim: ## Random schedules of faults against the rules, in a modelled world (SEED= SCHEDULES= DURATION= FLAVOR= MODE= MUTANT=; PAIRS=1 for every pair; LASTING=1 with a cut that is never repaired; RAISING=1 while acknowledgements are raised; ROLLING=1 during a rollout; FLUSHING=1 with node crashes and unflushed relay logs; BACKGROUND=1 with relayLogFlush: background; REPLAY=1 tells the story of SEED, FILE= that of a written schedule)
	@mkdir -p bin && go build -o bin/sim ./controllers/topology/sim/walk
	@bin/sim -mode $(MODE) -flavor $(FLAVOR) -seed $(SEED) -schedules $(SCHEDULES) -duration $(DURATION) $(if $(REPLAY),-replay) $(if $(FILE),-file $(FILE)) $(if $(PAIRS),-pairs) $(if $(LASTING),-lasting) $(if $(RAISING),-raising) $(if $(ROLLING),-rolling) $(if $(FLUSHING),-flushing) $(if $(BACKGROUND),-background) $(if $(MUTANT),-mutant "$(MUTANT)")

sim-recovery: ## Random histories of backups, archiving and recoveries against an oracle (SEED= HISTORIES=)
	@go test -count 1 -timeout 0 -v -run TestRandomHistoriesRecover ./instance/internal/backup/recoverymodel -seed $(SEED) -histories $(HISTORIES)

# The packages of instance whose tests start a server, or draw at random, of which make test-unit draws less; the others are in
# test-unit whole. Those that take longest begin first.
real    = $(shell grep -rlE --include='*_test.go' 'mysqltest\.(Start|New|Root|Extended)\b|CNMSQL_MYSQL_ROOT|storetest\.MinIO|rapid\.Check' ./instance | xargs -n1 dirname | sort -u)
longest = $(addprefix ./instance/,manager provision mycnf mysql)
# The packages of FEATURE. Backups and groups have packages of their own; the other features share the rest.
backups = ./instance/internal/backup/% ./instance/internal/binlog ./instance/job ./instance/query ./instance/volumestore
groups  = ./instance/internal/group/% ./instance/member
ordered = $(longest) $(filter-out $(longest),$(real))
of-backup = $(filter-out $(groups),$(filter $(backups) ./instance/manager ./instance/provision,$(ordered)))
of-group  = $(filter $(groups) ./instance/manager ./instance/provision ./instance/mycnf,$(ordered))
chosen  = $(or $(of-$(FEATURE)),$(filter-out $(if $(filter-out mariadb,$(FEATURE)),$(backups)),$(ordered)))

server-root = $(if $(mariadb),$(LAB) mariadb-root $(MARIADB_VERSION),$(if $(older-mysql),e2e/lab/versions/rootfs.sh $(older-mysql),$(LAB) mysql-root))
# The series that lead to the newest, one root filesystem a line.
older-roots = $(if $(mariadb),$(if $(filter 11.8,$(MARIADB_VERSION)),$(LAB) mariadb-root 10.11),$(if $(older-mysql),,for v in 8.0 8.4; do e2e/lab/versions/rootfs.sh $$v; done))

test-mariadb: ## make test-mysql on MariaDB 11.8 and 10.11
	@for v in 11.8 10.11; do $(MAKE) test-mysql FLAVOR=mariadb MARIADB_VERSION=$$v; done

test-mysql: ## Tests against a real mysqld and S3 server (FLAVOR=mariadb; MYSQL_VERSION=8.0, 8.4 or an exact version; that and the upgrade test need micromamba)
	@root=$$($(server-root)); toolkit=$$($(LAB) percona-toolkit); \
	minio=$${CNMSQL_MINIO:-$$(e2e/s3/server.sh)}; \
	[ -x "$$minio" ] || { echo "the S3 server $$minio is missing; unset CNMSQL_MINIO to install one" >&2; exit 1; }; \
	older=$$($(if $(and $(CNMSQL_TEST_ALL),$(shell command -v micromamba)),$(older-roots))); \
	CNMSQL_OLDER_ROOTS=$$older CNMSQL_MYSQL_ROOT=$$root CNMSQL_PERCONA_TOOLKIT=$$toolkit CNMSQL_MINIO=$$minio go test -count=1 -p 2 -parallel 2 -timeout $(if $(CNMSQL_TEST_ALL),1h,20m) $(chosen)

test-demo: bin/kubectl ## The demonstration on the lab, as a test: no acknowledged write may be missing
	@.ci/with-lab $(MAKE) demo

e2e: ## The whole end-to-end suite on the lab (FEATURE=backup or E2E="-run TestSwitchover" for some of it)
	@CNMSQL_TEST_ALL=1 $(MAKE) test-e2e

test-e2e: build image bin/kubectl ## One end-to-end path through each feature
	@cd e2e && CNMSQL_FEATURE=$(FEATURE) CNMSQL_FLAVOR=$(FLAVOR) CNMSQL_MARIADB_VERSION=$(MARIADB_VERSION) CNMSQL_MYSQL_VERSION=$(MYSQL_VERSION) \
	  CNMSQL_LAB=$(CURDIR)/$(LAB) CNMSQL_OPERATOR_ARCHIVE=$(CURDIR)/bin/operator.tar CNMSQL_BIN=$(CURDIR)/bin \
	  ../.ci/with-lab go test -count=1 -timeout 3h -v ./suite $(E2E)

chaos: build image bin/kubectl ## Random faults on the lab while clients write, in rounds; nothing may be lost (SEED= DURATION= CHAOS="-kinds ..."; ARCHIVE=1 archives and ends in a recovery; SYSBENCH=1 adds sysbench)
	@cd e2e && $(TELL) "compiling the chaos runner" go build -o ../bin/chaos ./chaos
	@bin/chaos -flavor $(FLAVOR) -mode $(MODE) -mariadb-version $(MARIADB_VERSION) -mysql-version '$(MYSQL_VERSION)' -archive bin/operator.tar -nodes $${NODES:-3} -seed $(SEED) -duration $(DURATION) $(if $(ARCHIVE),-archiving) $(if $(SYSBENCH),-sysbench) $(CHAOS)

comma := ,
group-bench := -sides ours-gr,gr -ways switchover,delete,kill,node
bench-failover: build image bin/kubectl ## How long writes stand still, beside a script's steps and Group Replication (RUNS=10; BENCH="-ways kill,node -sides ours,gr -trace")
	@cd e2e && $(TELL) "compiling the benchmark" go build -o ../bin/bench ./bench
	@bin/bench -archive bin/operator.tar -nodes $${NODES:-3} -runs $(RUNS) $(if $(mariadb),-sides ours$(comma)mariadb) $(if $(group),$(group-bench)) $(BENCH)

.PHONY: bench-load
bench-load: build image bin/kubectl ## Commit rate beside plain servers, replica lag and write gaps under sysbench, for both flavors (BENCH=-quick or BENCH="-flavors mysql -disks slow"; needs sysbench and gcc)
	@cd e2e && $(TELL) "compiling the benchmark" go build -o ../bin/bench ./bench
	@bin/bench load -archive bin/operator.tar $(BENCH)

.PHONY: bench-backup
bench-backup: ## Backup, restore, replay and archiving beside the standard tools, on real mysqld and MinIO without Kubernetes (SIZE=2GiB; needs zstd)
	@command -v zstd >/dev/null || { echo "install zstd, which the backup is compared with" >&2; exit 1; }
	@go build -o bin/bench-instance ./cmd/instance && go test -c -o bin/bench-backup ./instance/job
	@root=$$($(if $(older-mysql),e2e/lab/versions/rootfs.sh $(older-mysql),$(LAB) mysql-root)) && minio=$${CNMSQL_MINIO:-$$(e2e/s3/server.sh minio)} && \
	CNMSQL_MYSQL_ROOT=$$root CNMSQL_MINIO=$$minio CNMSQL_BENCH_INSTANCE=$(CURDIR)/bin/bench-instance CNMSQL_BENCH_SIZE=$(patsubst %B,%,$(or $(SIZE),2GiB)) \
	  bin/bench-backup -test.run '^TestBenchmark$$'

fuzz: ## Everything that is tried with random input, for longer than in the tests (FUZZTIME=1m for each, CHECKS= draws of each property)
	@grep -rl --include='*_test.go' '^func Fuzz' . | xargs -n1 dirname | sort -u | while read -r package; do \
	  sed -n 's/^func \(Fuzz[A-Za-z0-9]*\)(.*/\1/p' $$package/*_test.go | while read -r f; do echo "== $$package $$f"; go test -run '^$$' -fuzz "^$$f\$$" -fuzztime $(FUZZTIME) $$package; done; done
	@go test -count=1 -timeout 0 $$(grep -rl --include='*_test.go' 'rapid.Check' . | xargs -n1 dirname | sort -u) -rapid.checks=$(CHECKS)

bench: ## Go benchmarks
	@go test -run '^$$' -bench . -benchmem ./api/... ./controllers/... ./instance/...

##@ Build it
.PHONY: build image build-installer helm krew release release-push
build: ## The programs, into bin/
	@mkdir -p $(BIN)
	@$(TELL) "compiling the programs; the first time for some minutes" \
	  $(GO_BUILD) -ldflags '$(LDFLAGS)' -o $(BIN)/ $(addprefix ./cmd/,$(PROGRAMS))

image: build ## The operator's image as an archive, bin/operator.tar (with Docker: docker build .)
	@$(LAB) image --user 65532:65532 --label org.opencontainers.image.version=$(VERSION) \
	  bin/operator.tar $(IMG) /operator /operator=bin/operator /instance=bin/instance

build-installer: manifests ## Everything in one file with the image IMG, dist/install.yaml (OVERLAY= COMPONENTS=)
	@rm -rf $(DIST)/config && mkdir -p $(DIST) && cp -r config $(DIST)/config
	@cd $(DIST)/config/manager && go tool -modfile=$(CURDIR)/go.tools.mod kustomize edit set image operator=$(IMG)
	@for c in $(COMPONENTS); do (cd $(DIST)/config/$(OVERLAY) && go tool -modfile=$(CURDIR)/go.tools.mod kustomize edit add component ../components/$$c); done
	@$(TOOL) kustomize build $(DIST)/config/$(OVERLAY) > $(DIST)/install.yaml
	@rm -r $(DIST)/config && echo "$(DIST)/install.yaml installs $(IMG)"

helm: manifests ## The chart with the image IMG, into dist/
	@mkdir -p $(DIST) && cd config/helm && go run ./package -version "$(VERSION)" -image "$(IMG)" -repository "$(REPOSITORY)" -out $(abspath $(DIST)) cnmsql

krew: ## The plugin for every platform and the krew manifest, into dist/krew (URL= where the archives will be)
	@HOMEPAGE="$(REPOSITORY)" config/krew/package $(DIST)/krew "$(VERSION)" \
	  "$(or $(URL),$(or $(REPOSITORY),https://repository.invalid)/releases/download/$(VERSION))" $(PLATFORMS)

release-variables = VERSION='$(VERSION)' REGISTRY='$(REGISTRY)' REPOSITORY='$(REPOSITORY)' PLATFORMS='$(PLATFORMS)' DIST='$(abspath $(DIST))'
release: ## Build a release into dist/VERSION (VERSION= REGISTRY=)
	@$(release-variables) config/release/build

release-push: ## Push a release's image and chart (VERSION= REGISTRY=)
	@$(release-variables) config/release/push

##@ Run it
.PHONY: lab-up lab-down install uninstall deploy undeploy
lab-up: bin/kubectl ## A Kubernetes cluster on this machine (NODES=3 for three nodes, also when it is up with fewer)
	@$(LAB) up --nodes $(NODES)
	@echo "export KUBECONFIG=$$($(LAB) kubeconfig)"

lab-down: ## End it
	@$(LAB) down

install: $(filter bin/kubectl,$(KUBECTL)) ## The CRDs alone, into the cluster of KUBECONFIG
	@$(KUBECTL) apply -k config/crd

deploy: build-installer $(filter bin/kubectl,$(KUBECTL)) ## CRDs and operator with the image IMG, into the cluster of KUBECONFIG
	@$(KUBECTL) apply -f $(DIST)/install.yaml

undeploy: $(filter bin/kubectl,$(KUBECTL)) ## Take the operator out again; Clusters go on, without anybody who fails over
	@$(KUBECTL) delete --ignore-not-found -k config/operator

uninstall: $(filter bin/kubectl,$(KUBECTL)) ## Take the CRDs out again, unless there are Clusters or Backups: their data would go with them
	@$(KUBECTL) get crd clusters.mysql.cnmsql.co >/dev/null
	@left=$$($(KUBECTL) get mysql -A -o name); \
	[ -z "$$left" ] || { echo "there are still Clusters, whose data would go with the CRDs: kubectl delete mysql --all -A"; exit 1; }
	@for kind in scheduledbackups.mysql.cnmsql.co backups.mysql.cnmsql.co; do \
	  crd=$$($(KUBECTL) get crd $$kind --ignore-not-found -o name); [ -n "$$crd" ] || continue; \
	  left=$$($(KUBECTL) get $$kind -A -o name); \
	  [ -z "$$left" ] || { echo "there are still $$kind; reclaimPolicy Delete would delete their data. Set Retain, then: kubectl delete $$kind --all -A"; exit 1; }; done
	@for kind in databases.mysql.cnmsql.co databaseusers.mysql.cnmsql.co; do \
	  crd=$$($(KUBECTL) get crd $$kind --ignore-not-found -o name); [ -n "$$crd" ] || continue; \
	  left=$$($(KUBECTL) get $$kind -A -o 'jsonpath={.items[*].metadata.finalizers}'); \
	  [ -z "$$left" ] || { echo "some $$kind still have finalizers. While the operator runs: kubectl delete $$kind --all -A"; exit 1; }; done
	@$(KUBECTL) delete --ignore-not-found -k config/crd

# Links to the lab's programs, which follow KUBERNETES_VERSION: kubectl for machines without one, and what envtest runs.
.PHONY: bin/kubectl bin/envtest
link = mkdir -p bin && to=$$($(LAB) programs)$(1) && { [ "$$(readlink $@)" = "$$to" ] || { rm -rf $@ && ln -s "$$to" $@; }; }
bin/kubectl:
	@$(call link,/kubectl)

bin/envtest:
	@$(call link)
