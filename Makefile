# cnmsql. `make help` lists the targets; `make demo` runs the demo.
SHELL := bash
.SHELLFLAGS := -euo pipefail -c
.DEFAULT_GOAL := help
MAKEFLAGS += --no-print-directory

VERSION ?= $(shell git describe --tags --always --dirty 2>/dev/null || echo dev)
IMG     ?= cnmsql/operator:dev
NODES   ?= 1
RUNS    ?= 10
# make demo, from the command line only. CONTEXT is a kubeconfig context to use instead of the lab. LOAD is a command that
# imports an image archive into its nodes; kind needs none.
CONTEXT :=
LOAD    :=
# make build-installer: a folder of config, and any of config/components (such as network-policy).
OVERLAY    ?= default
COMPONENTS ?=
# make release; see docs/releasing.md. REGISTRY and REPOSITORY are read from the command line only.
REGISTRY   :=
REPOSITORY :=
# make release and make krew. The image is built for the Linux platforms.
PLATFORMS  ?= linux/amd64 linux/arm64 darwin/amd64 darwin/arm64 windows/amd64
# make build, e2e and chaos: RACE=1 builds the operator and the instance manager with the race detector. It needs gcc.
RACE ?=
# make sim and make chaos.
SEED      ?= 1
SCHEDULES ?= 1000000
DURATION  ?= 10m
# make chaos: FENCING is lease or acknowledgements. AUTO_REINIT=1 leaves every repair to the operator.
FENCING     ?=
AUTO_REINIT ?=
# make e2e: how long TestNoFalseFailover saturates the cores.
SATURATION ?= 2m
# make sim-recovery, which also takes SEED.
HISTORIES ?= 100000
# make test-same-data, which also takes SEED and FLAVOR. SHRINK is the number of failures to shrink. SOURCE_VERSION is the
# source's series, if it is older than the target's.
CASES          ?= 300
SHRINK         ?= 3
SOURCE_VERSION ?=
# make test-proxy, which also takes SEED and FLAVOR. SESSION repeats one session.
SESSIONS ?= 10000
SESSION  := -1
# make test-all and make e2e: one of FEATURES, or empty for all.
FEATURE  ?=
FEATURES := cluster failover maintenance security operator backup mariadb operations group replica
ifneq ($(filter-out $(FEATURES),$(FEATURE))$(word 2,$(FEATURE)),)
$(error FEATURE must be one of: $(FEATURES))
endif
# make test-all, and make test-all-carry for FROM and REPEAT; from the command line only. See docs/testing.md.
STEPS  :=
FROM   :=
REPEAT :=
# make demo, e2e, test-mysql, chaos and bench-failover: mysql or mariadb, and MariaDB's series (11.8 or 10.11).
FLAVOR          ?= $(if $(filter mariadb,$(FEATURE)),mariadb,mysql)
MARIADB_VERSION ?= 11.8
# make demo, e2e, test-mysql and chaos: 8.0 or 8.4 instead of the lab's 9.7. test-mysql also takes an exact version such as 8.4.2.
MYSQL_VERSION   ?=
older-mysql     := $(filter-out 9.7,$(MYSQL_VERSION))
ifneq ($(filter-out mysql mariadb,$(FLAVOR))$(words $(FLAVOR)),1)
$(error FLAVOR must be mysql or mariadb)
endif
mariadb := $(filter mariadb,$(FLAVOR))
# make demo, sim, chaos and bench-failover: async or groupReplication.
MODE ?= async
ifneq ($(filter-out async groupReplication,$(MODE))$(words $(MODE)),1)
$(error MODE must be async or groupReplication)
endif
group := $(filter groupReplication,$(MODE))
ifneq ($(and $(mariadb),$(group)$(filter group,$(FEATURE))),)
$(error Group Replication needs FLAVOR=mysql)
endif
# make fuzz: the time for each fuzz test, and the number of draws for each property test.
FUZZTIME  ?= 1m
CHECKS    ?= 20000

BIN      := bin
DIST     := dist
PROGRAMS := operator instance kubectl-cnmsql

LAB     := e2e/lab/lab
TOOL    := go tool -modfile=go.tools.mod
# A higher GOGC makes the compiler faster and use more memory.
GO_BUILD := env GOGC=$(or $(GOGC),400) go build
# make test-all replaces this with a program that records results and omits what has passed.
GO_TEST := go test
TELL    := $(CURDIR)/.ci/tell
KUBECTL ?= $(if $(shell command -v kubectl),kubectl,bin/kubectl)
LDFLAGS := -s -w -X cnmsql.co/operator/cmd/internal/program.version=$(VERSION)
# Programs, tests and tools use the same flags and embed no path, so they share Go's build cache, also between checkouts.
export CGO_ENABLED := 0
# golangci-lint runs the analyzers of go vet, so go test need not analyze every dependency again.
go-flags := -trimpath -buildvcs=false -vet=off
export GOFLAGS := $(filter-out $(go-flags),$(GOFLAGS)) $(go-flags)
# The race detector needs cgo. The instance manager must still be static, because it runs in the server's image.
race-flags   := -race -tags netgo,osusergo -gcflags=all=-dwarf=false
race-ldflags := -linkmode external -extldflags -static
# The modules that are linted and tested. The lab's components have their own.
MODULES := . e2e e2e/lab config/helm config/release compat/apidiff

.PHONY: help
help: ## Show this list
	@awk 'BEGIN {FS = ":.*## "} /^##@/ {printf "\n%s\n", substr($$0, 5)} /^[a-z0-9-]+:.*## / {printf "  %-16s %s\n", $$1, $$2}' $(MAKEFILE_LIST)
	@echo
	@echo "Variables (docs/testing.md and docs/releasing.md have more)"
	@echo "  FLAVOR=mariadb         for demo, e2e, test-mysql, sim, chaos, bench-failover"
	@echo "  MARIADB_VERSION=10.11  for e2e, test-mysql, chaos"
	@echo "  MYSQL_VERSION=8.4      or 8.0; for demo, e2e, test-mysql, chaos"
	@echo "  MODE=groupReplication  for demo, sim, chaos, bench-failover"
	@echo "  RACE=1                 for e2e, chaos"
	@echo "  KUBERNETES_VERSION     the lab's: 1.33, 1.34 or 1.36"
	@echo "  VERSION=$(VERSION) IMG=$(IMG) NODES=$(NODES)"

##@ Demo
.PHONY: demo demo-down demo-program demo-programs demo-downloads
demo: ## Show failover and recovery on the lab (or CONTEXT=kind-kind)
	@$(LAB) launcher >/dev/null
	@$(MAKE) -j2 demo-programs demo-downloads
	@$(if $(CONTEXT),$(if $(filter bin/kubectl,$(KUBECTL)),$(MAKE) bin/kubectl),$(MAKE) bin/kubectl)
	@bin/demo -flavor $(FLAVOR) -mode $(MODE) -mysql-version '$(MYSQL_VERSION)' -image $(IMG) -archive bin/operator.tar -nodes $(NODES) -context '$(CONTEXT)' -load '$(LOAD)' $(if $(CNMSQL_OWN_LAB),-delete)

demo-down: $(if $(CONTEXT),demo-program,lab-down) ## Stop the lab; with CONTEXT, delete what the demo created
	@$(if $(CONTEXT),bin/demo -down -context '$(CONTEXT)')

demo-program:
	@cd e2e && $(TELL) "compiling the demo" $(GO_BUILD) -ldflags '-s -w' -o ../bin/demo ./demo

# These two run in parallel. The lab compiles after them, when Go's build cache has most of what it needs.
demo-programs: image
	@$(MAKE) demo-program

demo-downloads:
	@$(if $(CONTEXT),,$(LAB) build --download-only)
	@$(if $(CONTEXT),,$(if $(mariadb),$(LAB) mariadb-image 11.8 >/dev/null,$(if $(older-mysql),$(LAB) mysql-image $(older-mysql) >/dev/null)))
	@if command -v micromamba >/dev/null; then e2e/s3/server.sh >/dev/null; fi

##@ Develop
.PHONY: generate manifests drift apidiff fmt lint vulncheck
generate: ## Generate the Go deep copy code
	@$(TELL) "running controller-gen; the first run compiles it for a few minutes" \
	  $(TOOL) controller-gen object paths=./api/... output:object:dir=$(GENERATED)/api/v1alpha1

manifests: ## Generate the CRDs, RBAC, webhooks and the chart's copies
	@$(TOOL) controller-gen crd rbac:roleName=operator webhook paths=./api/... paths=./controllers/... paths=./webhooks/... \
	  output:webhook:artifacts:config=$(GENERATED)/config/webhook \
	  output:crd:artifacts:config=$(GENERATED)/config/crd/bases output:rbac:artifacts:config=$(GENERATED)/config/rbac
	@crd=$(GENERATED)/config/crd/bases/mysql.cnmsql.co_clusters.yaml && awk -f config/crd/trim.awk $$crd > $$crd.new && mv $$crd.new $$crd
	@mv $(GENERATED)/config/webhook/manifests.yaml $(GENERATED)/config/webhook/webhooks.yaml
	@sed -i '1s/^---$$/# Generated by make manifests. Do not edit./' $(GENERATED)/config/webhook/webhooks.yaml
	@sed -i '1s/^---$$/# Generated by make manifests. Do not edit.\n---/' $(GENERATED)/config/crd/bases/*.yaml $(GENERATED)/config/rbac/role.yaml
	@config/helm/copy-files.sh $(GENERATED)

# The root for generated files. drift uses a temporary one, because tests may be reading the checkout's files.
GENERATED ?= .
drift: ## Check that generated files are current
	@made=$$(mktemp -d) && trap 'rm -rf "$$made"' EXIT && mkdir -p $$made/api/v1alpha1 $$made/config/crd/bases $$made/config/rbac && \
	$(MAKE) --no-print-directory generate manifests GENERATED=$$made && \
	for f in $$(cd $$made && find . -type f); do \
	  cmp -s $$made/$$f $$f || { echo "$$f is out of date: run make generate manifests, and commit it"; exit 1; }; done

apidiff: ## Check the exported Go API against compat/releases
	@$(TELL) "comparing the Go API with the releases" go -C compat/apidiff run . $(CURDIR)

fmt: ## Format the Go code
	@gofmt -w .

lint: drift apidiff ## Run drift, apidiff, gofmt and golangci-lint
	@unformatted=$$(gofmt -l .); [ -z "$$unformatted" ] || { echo "not formatted:"; echo "$$unformatted"; exit 1; }
	@for m in $(MODULES); do (cd $$m && $(TELL) "golangci-lint in $$m" $(CURDIR)/.ci/golangci-lint run); done

vulncheck: ## Check the programs for known vulnerabilities; needs a network
	@go run golang.org/x/vuln/cmd/govulncheck@v1.10.0 ./cmd/...

##@ Test
.PHONY: test test-all test-lab test-lab-end test-cgroup2 test-unit test-race test-alerts test-envtest test-sim test-e2e sim sim-recovery fuzz test-mysql test-mariadb test-mysql57 test-same-data test-demo e2e chaos bench bench-failover
test: ## Run lint and the main paths of every test layer, as CI does
	@ALL_LAYERS=1 BESIDE="test-mysql lint test-unit test-alerts test-sim" .ci/layers test-lab test-envtest

# The steps are in e2e/testall/plan.go. A step's name must always mean the same tests, so these variables are refused.
overridden = $(strip $(foreach v,FLAVOR MARIADB_VERSION MYSQL_VERSION MODE RACE E2E PART,$(if $(filter command environment,$(origin $v)),$v)))
testall    = bin/testall -steps '$(STEPS)' -feature '$(FEATURE)'

.PHONY: test-all-list test-all-summary test-all-carry bin/testall
test-all: bin/testall ## Run or resume all tests, including the slow ones (FEATURE= STEPS=)
	$(if $(overridden),$(error make test-all does not take $(overridden): select STEPS, or use make e2e or make test-mysql))
	@GOGC=$(or $(GOGC),300) $(testall) run

test-all-list: bin/testall ## List the steps of test-all
	@$(testall) list

test-all-summary: bin/testall ## Show what passed, failed and was skipped on this commit
	@$(testall) summary

test-all-carry: bin/testall ## Keep an earlier commit's results (FROM= REPEAT=)
	@bin/testall -from '$(FROM)' -repeat '$(REPEAT)' carry

bin/testall:
	@go -C e2e build -o ../$@ ./testall

# The lab leaves the processors idle for much of its first half, so the layers that need no lab run meanwhile. A running
# lab is reused, grown to three nodes and left running; otherwise one is started and stopped.
test-lab: bin/kubectl ## Run test-demo and test-e2e, and test-unit in parallel
	@.ci/with-lab .ci/layers test-demo test-e2e -- $${BESIDE:-test-unit}

test-lab-end: ## Check that a stopped or crashed lab leaves nothing behind
	@if $(LAB) status >/dev/null 2>&1; then echo "this check starts its own lab: run make lab-down first" >&2; exit 1; else e2e/lab/check.sh leftovers; fi

test-cgroup2: ## Run a lab node on cgroup v2 under qemu (not in test-all)
	@e2e/lab/vm/run.sh

# With ALL_LAYERS, test-mysql and test-envtest run their packages in full, so these are not linked and run twice.
test-unit: ## Run the tests that need no setup
	@status=0; \
	KUBEBUILDER_ASSETS= $(GO_TEST) -short -timeout 1h $(if $(ALL_LAYERS),$(filter-out $(chosen) $(with-api-server),$(packages)),./...) || status=1; \
	for m in $(filter-out .,$(MODULES)); do (cd $$m && $(GO_TEST) -short -timeout 1h ./...) || status=1; done; exit $$status

packages        = $(patsubst cnmsql.co/operator/%,./%,$(shell go list -find ./...))
with-api-server = $(shell grep -rl --include='*_test.go' 'controllers/internal/testing/apitest"' ./controllers | xargs -n1 dirname | sort -u)
# The packages that start a goroutine or synchronize.
concurrent      = $(shell grep -rlE --include='*.go' --exclude='*_test.go' '^\s+go [a-z]|\.Go\b|"sync(/atomic)?"' \
  ./cmd ./controllers ./instance ./internal ./plugin ./webhooks --exclude-dir=sim | xargs -n1 dirname | sort -u)

# With several threads, Go 1.26 can crash when goroutines of a synctest bubble run expired timers under -race. The detector
# finds missing synchronization on one thread too.
test-race: ## Run the concurrent packages under the race detector; needs gcc
	@CGO_ENABLED=1 GOGC=$(or $(GOGC),400) $(TELL) "compiling with the race detector; the first run takes several minutes" \
	  $(GO_TEST) $(race-flags) -cpu 1 -short -timeout 1h $(concurrent)

test-alerts: ## Test the alert rules with promtool
	@promtool=$$(.ci/tool promtool); CNMSQL_PROMTOOL=$$promtool $(GO_TEST) ./config -run '^TestAlertsInPrometheus$$'

# Never run this in parallel with the lab: an API server that only gets idle CPU time fails its own requests.
test-envtest: $(if $(KUBEBUILDER_ASSETS),,bin/envtest) ## Test the reconcilers against a real API server
	@KUBEBUILDER_ASSETS=$(or $(KUBEBUILDER_ASSETS),$(CURDIR)/bin/envtest) $(GO_TEST) -short -timeout 1h $(with-api-server)

test-sim: ## Run a short simulation of both replication modes
	@$(MAKE) sim MODE=async SCHEDULES=500 DURATION=20s
	@$(MAKE) sim MODE=async FOLLOWING=1 SCHEDULES=100 DURATION=2s
	@$(MAKE) sim MODE=groupReplication FLAVOR=mysql SCHEDULES=500 DURATION=5s

sim: ## Simulate random faults (SEED= SCHEDULES= DURATION=)
	@mkdir -p bin && go build -o bin/sim ./controllers/topology/sim/walk
	@bin/sim -mode $(MODE) -flavor $(FLAVOR) -seed $(SEED) -schedules $(SCHEDULES) -duration $(DURATION) $(if $(REPLAY),-replay) $(if $(FILE),-file $(FILE)) $(if $(PAIRS),-pairs) $(if $(LASTING),-lasting) $(if $(RAISING),-raising) $(if $(REVOKING),-revoking) $(if $(ROLLING),-rolling) $(if $(FLUSHING),-flushing) $(if $(REWINDING),-rewinding) $(if $(RECLONING),-recloning) $(if $(LISTING),-listing) $(if $(FOLLOWING),-following) $(if $(UPGRADING),-upgrading) $(if $(BACKGROUND),-background) $(if $(MUTANT),-mutant "$(MUTANT)")

sim-recovery: ## Simulate random backups and recoveries (SEED= HISTORIES= FAILOVERS=true)
	@go test -count 1 -timeout 0 -v -run TestRandomHistoriesRecover ./instance/internal/backup/recoverymodel -seed $(SEED) -histories $(HISTORIES) -failovers=$(or $(FAILOVERS),false)

# The packages of instance whose tests start a server or use random input; test-unit runs the latter with fewer draws, and all
# other packages in full. The slowest packages start first.
real    = $(shell grep -rlE --include='*_test.go' 'mysqltest\.(Start|New|Root|Extended)\b|CNMSQL_MYSQL_ROOT|storetest\.MinIO|rapid\.Check' ./instance | xargs -n1 dirname | sort -u)
longest = $(addprefix ./instance/,manager provision mycnf mysql)
# The packages of FEATURE. Backups and groups have packages of their own; the other features share the rest.
backups = ./instance/internal/backup/% ./instance/internal/replicacluster/archivefeed ./instance/internal/binlog ./instance/job ./instance/query ./instance/volumestore
groups  = ./instance/internal/group/% ./instance/member
ordered = $(longest) $(filter-out $(longest),$(real))
of-backup = $(filter-out $(groups),$(filter $(backups) ./instance/manager ./instance/provision,$(ordered)))
of-group  = $(filter $(groups) ./instance/manager ./instance/provision ./instance/mycnf,$(ordered))
# PART divides the same packages among the steps of test-all, without overlap.
PART :=
part-core   = ./instance/manager ./instance/provision ./instance/mycnf
part-backup = $(filter $(backups),$(ordered))
part-group  = $(filter $(groups),$(ordered))
part-other  = $(filter-out $(part-core) $(backups) $(groups),$(ordered))
chosen  = $(or $(part-$(PART)),$(of-$(FEATURE)),$(filter-out $(if $(filter-out mariadb,$(FEATURE)),$(backups)),$(ordered)))

server-root = $(if $(mariadb),$(LAB) mariadb-root $(MARIADB_VERSION),$(if $(older-mysql),e2e/lab/versions/rootfs.sh $(older-mysql),$(LAB) mysql-root))
# Root filesystems of the older series that the upgrade test starts from, one a line.
older-roots = $(if $(mariadb),$(if $(filter 11.8,$(MARIADB_VERSION)),$(LAB) mariadb-root 10.11),$(if $(older-mysql),,for v in 8.0 8.4; do e2e/lab/versions/rootfs.sh $$v; done))
# SeaweedFS and the emulators of Azure and GCS are installed only if the extended tests of the stores run.
emulators = $(and $(CNMSQL_TEST_ALL),$(filter ./instance/internal/backup/store,$(chosen)))

test-mariadb: ## Run test-mysql on MariaDB 11.8 and 10.11
	@for v in 11.8 10.11; do $(MAKE) test-mysql FLAVOR=mariadb MARIADB_VERSION=$$v; done

test-mysql: ## Test against a real mysqld and S3 server
	@root=$$($(server-root)); toolkit=$$($(LAB) percona-toolkit); \
	minio=$${CNMSQL_MINIO:-$$(e2e/s3/server.sh)}; \
	[ -x "$$minio" ] || { echo "the S3 server $$minio is missing; unset CNMSQL_MINIO to install one" >&2; exit 1; }; \
	$(if $(emulators),azurite=$$(e2e/cloud/emulator.sh azurite); gcs=$$(e2e/cloud/emulator.sh fake-gcs-server); weed=$$(.ci/tool weed); export CNMSQL_SEAWEEDFS=$$weed CNMSQL_AZURITE=$$azurite CNMSQL_FAKE_GCS_SERVER=$$gcs;) \
	older=$$($(if $(and $(CNMSQL_TEST_ALL),$(shell command -v micromamba)),$(older-roots))); \
	other=$$($(if $(CNMSQL_TEST_ALL),$(if $(mariadb),,$(LAB) mariadb-root 11.8))); \
	CNMSQL_OTHER_FLAVOR_ROOT=$$other CNMSQL_OLDER_ROOTS=$$older CNMSQL_MYSQL_ROOT=$$root CNMSQL_PERCONA_TOOLKIT=$$toolkit CNMSQL_MINIO=$$minio $(GO_TEST) -count=1 -p 2 -parallel 2 -timeout $(if $(CNMSQL_TEST_ALL),1h,20m) $(chosen)

test-mysql57: ## Check, copy and follow a MySQL 5.7 source
	@root=$$(e2e/lab/versions/rootfs.sh 8.0); source=$$(e2e/lab/versions/rootfs.sh 5.7); \
	CNMSQL_MYSQL_ROOT=$$root CNMSQL_MYSQL57_ROOT=$$source $(GO_TEST) -count 1 -run MySQL57 ./instance/internal/replicacluster/follower

test-same-data: ## Copy generated databases and compare them (SEED= CASES= FLAVOR=)
	@root=$$($(server-root)); source=$$($(if $(SOURCE_VERSION),$(if $(mariadb),$(LAB) mariadb-root,e2e/lab/versions/rootfs.sh) $(SOURCE_VERSION))); \
	CNMSQL_MYSQL_ROOT=$$root go test -count 1 -timeout 0 -v -run TestGeneratedCasesAreEqualOrRefused ./instance/internal/testing/samedata \
	  -seed $(SEED) -cases $(CASES) -shrink $(SHRINK) -source-root "$$source"

.PHONY: test-proxy
test-proxy: ## Compare random sessions with and without the proxy (SEED= SESSIONS= FLAVOR=)
	@root=$$($(server-root)); \
	CNMSQL_MYSQL_ROOT=$$root go test -count 1 -timeout 0 -v -exec 'env TMPDIR=/dev/shm' -run TestSessions/seeded ./instance/internal/testing/samesession \
	  -seed $(SEED) -sessions $(SESSIONS) -session $(SESSION)

test-demo: bin/kubectl ## Run the demo and check that no acknowledged write is lost
	@.ci/with-lab $(MAKE) demo

e2e: ## Run all end-to-end tests (FEATURE= or E2E="-run TestX")
	@CNMSQL_TEST_ALL=1 $(MAKE) test-e2e

# Without -v, the log of a failed test is printed under its name, not among those of the tests that ran beside it.
test-e2e: build image bin/kubectl ## Run one end-to-end test for each feature
	@cd e2e && CNMSQL_FEATURE=$(FEATURE) CNMSQL_FLAVOR=$(FLAVOR) CNMSQL_MARIADB_VERSION=$(MARIADB_VERSION) CNMSQL_MYSQL_VERSION=$(MYSQL_VERSION) CNMSQL_SATURATION=$(SATURATION) \
	  CNMSQL_LAB=$(CURDIR)/$(LAB) CNMSQL_OPERATOR_ARCHIVE=$(CURDIR)/bin/operator.tar CNMSQL_BIN=$(CURDIR)/bin \
	  $(TELL) "running the end-to-end tests" ../.ci/with-lab $(GO_TEST) -count=1 -timeout 3h $(if $(CNMSQL_TEST_ALL)$(E2E),-v) ./suite $(E2E)

chaos: build image bin/kubectl ## Inject random faults while clients write (SEED= DURATION= PROXY=1)
	@cd e2e && $(TELL) "compiling the chaos runner" go build -o ../bin/chaos ./chaos
	@bin/chaos -flavor $(FLAVOR) -mode $(MODE) -mariadb-version $(MARIADB_VERSION) -mysql-version '$(MYSQL_VERSION)' -archive bin/operator.tar -nodes $${NODES:-3} -seed $(SEED) -duration $(DURATION) $(if $(ARCHIVE),-archiving) $(if $(SYSBENCH),-sysbench) $(if $(filter 1,$(PROXY)),-proxy) $(if $(FENCING),-fencing $(FENCING)) $(if $(AUTO_REINIT),-auto-reinit) $(CHAOS)

comma := ,
group-bench := -sides ours-gr,gr -ways switchover,delete,kill,node
bench-failover: build image bin/kubectl ## Measure write downtime (RUNS= TARGETS=1 STALLS=1 BENCH=)
	@cd e2e && $(TELL) "compiling the benchmark" go build -o ../bin/bench ./bench
	@bin/bench -archive bin/operator.tar -nodes $${NODES:-3} -runs $(RUNS) $(if $(mariadb),-sides ours$(comma)mariadb) $(if $(group),$(group-bench)) $(if $(TARGETS),-targets) $(if $(STALLS),-stalls) $(BENCH)

.PHONY: bench-load
bench-load: build image bin/kubectl ## Measure throughput and lag; needs sysbench and gcc
	@cd e2e && $(TELL) "compiling the benchmark" go build -o ../bin/bench ./bench
	@bin/bench load -archive bin/operator.tar $(BENCH)

.PHONY: bench-startup
bench-startup: build image bin/kubectl ## Measure the time until a new Cluster is Ready
	@cd e2e && $(TELL) "compiling the benchmark" go build -o ../bin/bench ./bench
	@bin/bench startup -archive bin/operator.tar $(BENCH)

.PHONY: bench-clients
bench-clients: build image bin/kubectl ## Measure five drivers and the proxy sidecar; installs them
	@$(TELL) "installing the clients" e2e/clients/install.sh bin/client-programs
	@cd e2e && $(TELL) "compiling the benchmark" go build -o ../bin/bench-clients ./clients
	@bin/bench-clients -flavor $(FLAVOR) -mariadb-version $(MARIADB_VERSION) -mysql-version '$(MYSQL_VERSION)' $(BENCH)

.PHONY: bench-backup
bench-backup: ## Measure backup and restore (SIZE=2GiB LARGE= BENCH=FullBackup); needs zstd
	@command -v zstd >/dev/null || { echo "install zstd, which the backup is compared with" >&2; exit 1; }
	@$(if $(BENCH),,go build -o bin/bench-instance ./cmd/instance &&) go test -c -o bin/bench-backup ./instance/job
	@root=$$($(if $(older-mysql),e2e/lab/versions/rootfs.sh $(older-mysql),$(LAB) mysql-root)) && minio=$${CNMSQL_MINIO:-$$(e2e/s3/server.sh minio)} && \
	CNMSQL_MYSQL_ROOT=$$root CNMSQL_MINIO=$$minio CNMSQL_BENCH_INSTANCE=$(CURDIR)/bin/bench-instance CNMSQL_BENCH_SIZE=$(patsubst %B,%,$(or $(SIZE),2GiB)) \
	  CNMSQL_BENCH_LARGE=$(patsubst %B,%,$(LARGE)) bin/bench-backup -test.run '^TestBenchmark$(BENCH)$$'

.PHONY: bench-seed
bench-seed: ## Measure seeding a replica cluster by dump (SIZE=2GiB)
	@go test -c -o bin/bench-seed ./instance/internal/dump
	@root=$$($(if $(older-mysql),e2e/lab/versions/rootfs.sh $(older-mysql),$(LAB) mysql-root)) && \
	CNMSQL_MYSQL_ROOT=$$root CNMSQL_BENCH_SIZE=$(patsubst %B,%,$(or $(SIZE),2GiB)) $(CURDIR)/bin/bench-seed -test.run '^TestBenchmark$$'

.PHONY: bench-same-data
bench-same-data: ## Measure kubectl cnmsql verify beside pt-table-checksum (SIZE=2GiB TABLES=10000 BENCH=Rows|Tables)
	@go test -c -o bin/bench-verify ./instance/internal/verify/participant
	@root=$$($(server-root)) && toolkit=$$($(LAB) percona-toolkit) && \
	GOGC=100 CNMSQL_MYSQL_ROOT=$$root CNMSQL_PERCONA_TOOLKIT=$$toolkit CNMSQL_BENCH_SIZE=$(patsubst %B,%,$(or $(SIZE),2GiB)) \
	  $(CURDIR)/bin/bench-verify -test.run '^$$' -test.bench '$(or $(BENCH),.)' -test.benchtime 1x -tables $(or $(TABLES),10000)

.PHONY: bench-fleet
bench-fleet: build bin/envtest ## Measure the operator with 300 Clusters (BENCH="-sizes 30,120")
	@$(TELL) "compiling the benchmark" go build -o bin/bench-fleet ./instance/internal/testing/fleet/bench
	@GOGC=400 bin/bench-fleet -cert-manager "$$(go list -m -f '{{.Dir}}' github.com/cert-manager/cert-manager)/deploy/crds" $(BENCH)

fuzz: ## Run the fuzz and property tests longer (FUZZTIME= CHECKS=)
	@status=0; .ci/fuzz $(FUZZTIME) || status=1; \
	  go test -count=1 -timeout 0 $$(grep -rl --include='*_test.go' 'rapid.Check' . | xargs -n1 dirname | sort -u) -rapid.checks=$(CHECKS) && exit $$status

bench: ## Run the Go benchmarks
	@go test -run '^$$' -bench . -benchmem ./api/... ./controllers/... ./instance/...

##@ Build
.PHONY: build image build-installer helm krew release release-push
build: ## Build the operator, instance manager and plugin into bin/
	@mkdir -p $(BIN)
	@$(TELL) "compiling the programs; the first run takes a few minutes" \
	  $(GO_BUILD) -ldflags '$(LDFLAGS)' -o $(BIN)/ $(addprefix ./cmd/,$(if $(RACE),kubectl-cnmsql,$(PROGRAMS)))
ifneq ($(RACE),)
	@CGO_ENABLED=1 $(TELL) "compiling with the race detector" \
	  $(GO_BUILD) $(race-flags) -ldflags '$(LDFLAGS) $(race-ldflags)' -o $(BIN)/ ./cmd/operator ./cmd/instance
endif

image: build ## Build the operator's image for the lab, bin/operator.tar
	@$(LAB) image --user 65532:65532 --label org.opencontainers.image.version=$(VERSION) \
	  bin/operator.tar $(IMG) /operator /operator=bin/operator /instance=bin/instance

build-installer: manifests ## Write dist/install.yaml (IMG= OVERLAY= COMPONENTS=)
	@rm -rf $(DIST)/config && mkdir -p $(DIST) && cp -r config $(DIST)/config
	@kustomize=$$($(TOOL) -n kustomize) && cd $(DIST)/config && \
	(cd manager && "$$kustomize" edit set image operator=$(IMG)) && \
	for c in $(COMPONENTS); do (cd $(OVERLAY) && "$$kustomize" edit add component ../components/$$c) || exit; done && \
	"$$kustomize" build $(OVERLAY) > ../install.yaml
	@rm -r $(DIST)/config && echo "$(DIST)/install.yaml installs $(IMG)"

helm: manifests ## Package the chart into dist/ (IMG=)
	@mkdir -p $(DIST) && cd config/helm && go run ./package -version "$(VERSION)" -image "$(IMG)" -repository "$(REPOSITORY)" -out $(abspath $(DIST)) cnmsql

krew: ## Package the plugin into dist/krew (PLATFORMS= URL=)
	@HOMEPAGE="$(REPOSITORY)" config/krew/package $(DIST)/krew "$(VERSION)" \
	  "$(or $(URL),$(or $(REPOSITORY),https://repository.invalid)/releases/download/$(VERSION))" $(PLATFORMS)

release-variables = VERSION='$(VERSION)' REGISTRY='$(REGISTRY)' REPOSITORY='$(REPOSITORY)' PLATFORMS='$(PLATFORMS)' DIST='$(abspath $(DIST))'
release: ## Build a release into dist/VERSION (VERSION= REGISTRY=)
	@$(release-variables) config/release/build

release-push: ## Push a release's image and chart (VERSION= REGISTRY=)
	@$(release-variables) config/release/push

##@ Deploy
.PHONY: lab-up lab-down install uninstall deploy undeploy
lab-up: bin/kubectl ## Start the lab, a local Kubernetes, or add nodes (NODES=3)
	@$(LAB) up --nodes $(NODES)
	@echo "export KUBECONFIG=$$($(LAB) kubeconfig)"

lab-down: ## Stop the lab
	@$(LAB) down

install: $(filter bin/kubectl,$(KUBECTL)) ## Install only the CRDs, into the cluster of KUBECONFIG
	@$(KUBECTL) apply -k config/crd

deploy: build-installer $(filter bin/kubectl,$(KUBECTL)) ## Install the CRDs and the operator (IMG=)
	@$(KUBECTL) apply -f $(DIST)/install.yaml

undeploy: $(filter bin/kubectl,$(KUBECTL)) ## Remove the operator; Clusters keep running without failover
	@$(KUBECTL) delete --ignore-not-found -k config/operator

uninstall: $(filter bin/kubectl,$(KUBECTL)) ## Remove the CRDs, unless Clusters or Backups exist
	@$(KUBECTL) get crd clusters.mysql.cnmsql.co >/dev/null
	@left=$$($(KUBECTL) get mysql -A -o name); \
	[ -z "$$left" ] || { echo "Clusters still exist, and removing the CRDs would delete their data. Delete them first: kubectl delete mysql --all -A"; exit 1; }
	@for kind in scheduledbackups.mysql.cnmsql.co backups.mysql.cnmsql.co; do \
	  crd=$$($(KUBECTL) get crd $$kind --ignore-not-found -o name); [ -n "$$crd" ] || continue; \
	  left=$$($(KUBECTL) get $$kind -A -o name); \
	  [ -z "$$left" ] || { echo "there are still $$kind; reclaimPolicy Delete would delete their data. Set Retain, then: kubectl delete $$kind --all -A"; exit 1; }; done
	@for kind in databases.mysql.cnmsql.co databaseusers.mysql.cnmsql.co restores.mysql.cnmsql.co; do \
	  crd=$$($(KUBECTL) get crd $$kind --ignore-not-found -o name); [ -n "$$crd" ] || continue; \
	  left=$$($(KUBECTL) get $$kind -A -o 'jsonpath={.items[*].metadata.finalizers}'); \
	  [ -z "$$left" ] || { echo "some $$kind still have finalizers. While the operator runs: kubectl delete $$kind --all -A"; exit 1; }; done
	@$(KUBECTL) delete --ignore-not-found -k config/crd

# Links to the lab's programs for KUBERNETES_VERSION: kubectl for machines without one, and the servers that envtest runs.
.PHONY: bin/kubectl bin/envtest
link = mkdir -p bin && to=$$($(LAB) programs)$(1) && { [ "$$(readlink $@)" = "$$to" ] || { rm -rf $@ && ln -s "$$to" $@; }; }
bin/kubectl:
	@$(call link,/kubectl)

bin/envtest:
	@$(call link)
