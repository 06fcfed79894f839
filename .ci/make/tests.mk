# The tests that need no lab, and make gate. make help-tests lists them; docs/internals/testing.md describes them.

# make sim.
SCHEDULES ?= 1000000
# make sim-all, which also takes SEED: a pattern for the names of the series, and the share of each to run.
SERIES  ?= .
PERCENT ?= 100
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
# make test-mysql and test-race: the packages to run, and those to leave out. Both are patterns such as ./instance/backup/%,
# separated by commas. Without PACKAGES, test-mysql leaves out the backups.
PACKAGES :=
EXCEPT   :=
# make gate: further lab tests, separated by spaces. make slice: its name; by default the date chooses one.
TESTS :=
SLICE :=
# make fuzz: the time for each fuzz test, and the number of draws for each property test.
FUZZTIME  ?= 1m
CHECKS    ?= 20000

# On other systems than Linux, only these packages build.
portable := $(if $(filter Linux,$(host)),,./api/... ./config/... ./controllers/... ./plugin/... ./webhooks/...)
packages        = $(patsubst cnmsql.co/operator/%,./%,$(shell go list -find $(or $(portable),./...)))
with-api-server = $(shell grep -rl --include='*_test.go' 'controllers/testing/apitest"' ./controllers | xargs -n1 dirname | sort -u)
# The packages that start a goroutine or synchronize.
concurrent      = $(shell grep -rlE --include='*.go' --exclude='*_test.go' '^\s+go [a-z]|\.Go\b|"sync(/atomic)?"' \
  ./cmd ./controllers ./instance ./internal ./plugin ./webhooks --exclude-dir=sim | xargs -n1 dirname | sort -u)

# The packages of the instance whose tests start a server or use random input; test-unit runs the latter with fewer draws, and
# all other packages in full. The slowest packages start first.
real    = $(shell grep -rlE --include='*_test.go' --exclude-dir=testdata 'mysqltest\.(Start|New|Root|Extended)\b|CNMSQL_MYSQL_ROOT|storetest\.MinIO|rapid\.Check' \
  ./instance ./internal/mysql ./internal/protocol | xargs -n1 dirname | sort -u)
longest = ./instance/manager ./instance/provision ./internal/mysql/mycnf ./instance/server/mysql
ordered = $(longest) $(filter-out $(longest),$(real))
backups = ./instance/backup/% ./instance/replicacluster/archivefeed ./internal/mysql/binlog
comma  := ,
select  = $(filter-out $(subst $(comma), ,$(EXCEPT)),$(filter $(subst $(comma), ,$(or $(PACKAGES),%)),$(1)))
chosen  = $(filter-out $(if $(PACKAGES),,$(backups)),$(call select,$(ordered)))

envtest-assets = $(or $(KUBEBUILDER_ASSETS),$$($(LAB) envtest))
toolkit     = $(if $(shell grep -sx ID=debian /etc/os-release),$(LAB) percona-toolkit,true)
server-root = $(if $(mariadb),$(LAB) mariadb-root $(MARIADB_VERSION),$(if $(older-mysql),e2e/lab/versions/rootfs.sh $(older-mysql),$(LAB) mysql-root))
# Root filesystems of the older series that the upgrade test starts from, one a line.
older-roots = $(if $(mariadb),$(if $(filter 11.8,$(MARIADB_VERSION)),$(LAB) mariadb-root 10.11),$(if $(older-mysql),,for v in 8.0 8.4; do e2e/lab/versions/rootfs.sh $$v; done))
# SeaweedFS and the emulators of Azure and GCS are installed only if the extended tests of the stores run.
emulators = $(and $(CNMSQL_TEST_ALL),$(filter ./instance/backup/store,$(chosen)))

##@ The layers of make test
.PHONY: test-unit test-alerts test-sim test-envtest test-mysql test-modules test-compile test-server s3-server promtool
.PHONY: bin/envtest
# Omits the packages that the layers in OTHER_LAYERS run in full, so that they are not linked and run twice.
OTHER_LAYERS := $(if $(ALL_LAYERS),mysql envtest)
elsewhere = $(if $(findstring mysql,$(OTHER_LAYERS)),$(chosen)) $(if $(findstring envtest,$(OTHER_LAYERS)),$(with-api-server))
# The other modules package the product, or test it from outside. make test leaves their own tests to SLOW=1.
other-modules = $(if $(CNMSQL_TEST_FAST),,$(filter-out .,$(MODULES)))
# Some tests wait for timers, and others link meanwhile.
unit-jobs = $$(($$(getconf _NPROCESSORS_ONLN) + 2))
test-unit: ## Run the tests that need no setup
	@status=0; \
	KUBEBUILDER_ASSETS= $(GO_TEST) -p $(unit-jobs) -short -timeout 1h $(filter-out $(elsewhere),$(packages)) || status=1; \
	for m in $(filter-out $(if $(portable),e2e e2e/lab),$(other-modules)); do (cd $$m && $(GO_TEST) -p $(unit-jobs) -short -timeout 1h ./...) || status=1; done; exit $$status

test-alerts: ## Test the alert rules with promtool
	@promtool=$$(.ci/tool promtool); CNMSQL_PROMTOOL=$$promtool $(GO_TEST) ./config/internal/tests -run '^TestAlertsInPrometheus$$'

# The schedules are deterministic, so they run again only if the simulator, this file or a variable has changed.
test-sim: bin/sim ## Run a short simulation of the defaults and both replication modes
	@inputs=$$(cat bin/sim .ci/make/tests.mk - <<<'$(sim-flags)' | cksum); \
	if [ -z "$(CNMSQL_TEST_ALL)$(filter -count=%,$(GOFLAGS))" ] && grep -sqx "$$inputs" bin/sim.passed; then echo "ok (cached)"; exit; fi; \
	bin/sim $(sim-flags) -mode async -flavor mysql -schedules 200 -duration 20s && \
	bin/sim $(sim-flags) -mode async -flavor mariadb -schedules 200 -duration 20s && \
	bin/sim $(sim-flags) -mode async -random -schedules 300 -duration 20s && \
	bin/sim $(sim-flags) -mode async -following -schedules 100 -duration 20s && \
	bin/sim $(sim-flags) -mode groupReplication -flavor mysql -schedules 500 -duration 20s && \
	echo "$$inputs" >bin/sim.passed

# Never run this in parallel with the lab: an API server that only gets idle CPU time fails its own requests.
test-envtest: ## Test the reconcilers against a real API server
	@assets=$(envtest-assets); KUBEBUILDER_ASSETS=$$assets $(GO_TEST) -short -timeout 1h $(with-api-server)

# Go's test cache is keyed by the server's version and by the programs' paths. The extended tests always run.
test-mysql: ## Test against a real mysqld and S3 server
	@root=$$($(server-root)); toolkit=$$($(toolkit)); \
	minio=$${CNMSQL_MINIO:-$$(e2e/s3/server.sh)}; \
	[ -x "$$minio" ] || { echo "the S3 server $$minio is missing; unset CNMSQL_MINIO to install one" >&2; exit 1; }; \
	$(if $(emulators),azurite=$$(e2e/cloud/emulator.sh azurite); gcs=$$(e2e/cloud/emulator.sh fake-gcs-server); weed=$$(.ci/tool weed); export CNMSQL_SEAWEEDFS=$$weed CNMSQL_AZURITE=$$azurite CNMSQL_FAKE_GCS_SERVER=$$gcs;) \
	older=$$($(if $(and $(CNMSQL_TEST_ALL),$(shell command -v micromamba)),$(older-roots))); \
	other=$$($(if $(CNMSQL_TEST_ALL),$(if $(mariadb),,$(LAB) mariadb-root 11.8))); \
	CNMSQL_OTHER_FLAVOR_ROOT=$$other CNMSQL_OLDER_ROOTS=$$older CNMSQL_MYSQL_ROOT=$$root CNMSQL_PERCONA_TOOLKIT=$$toolkit CNMSQL_MINIO=$$minio \
	CNMSQL_SERVER_VERSION=$$(cat "$$root/../version" 2>/dev/null) \
	  $(GO_TEST) -p 2 -parallel 2 $(if $(CNMSQL_TEST_ALL),-count=1 -timeout 1h,-timeout 20m) $(chosen)

# make test runs these first and in parallel, so that a missing package or a compile error stops it early.
test-modules:
	@for m in . $(other-modules); do $(call download,$$m,-test ./...); done

# The layers run in parallel, and each would compile the libraries that only tests import.
test-imports = $$(go list -f '{{join .TestImports "\n"}}{{"\n"}}{{join .XTestImports "\n"}}' $(or $(portable),./...) | sort -u)
test-compile:
	@$(call download,.,-test $(or $(portable),./...))
	@$(if $(portable),,$(LAB) launcher)
	@$(GO_COMPILE) list -export $(or $(portable),./...) $(test-imports) >/dev/null

test-server:
	@$(server-root) && $(toolkit)

s3-server:
	@[ -n "$${CNMSQL_MINIO:-}" ] || e2e/s3/server.sh

promtool:
	@.ci/tool promtool

bin/envtest:
	@$(call link,$$($(LAB) envtest))

##@ Static checks
.PHONY: drift vulncheck
# The root for generated files. drift uses a temporary one, because tests may be reading the checkout's files.
GENERATED ?= .
drift: ## Check that generated files are current
	@made=$$(mktemp -d) && trap 'rm -rf "$$made"' EXIT && mkdir -p $$made/api/v1alpha1 $$made/config/crd/bases $$made/config/rbac && \
	$(MAKE) --no-print-directory generate manifests GENERATED=$$made && \
	for f in $$(cd $$made && find . -type f); do \
	  cmp -s $$made/$$f $$f || { echo "$$f is out of date: run make generate manifests, and commit it"; exit 1; }; done

vulncheck: ## Check the programs for known vulnerabilities; needs a network
	@go run golang.org/x/vuln/cmd/govulncheck@v1.10.0 ./cmd/...

##@ Long tests
.PHONY: test-race test-mariadb test-mysql57 test-same-data test-proxy test-scaffold sim sim-all bin/sim sim-recovery fuzz
# With several threads, Go 1.26 can crash when goroutines of a synctest bubble run expired timers under -race. The detector
# finds missing synchronization on one thread too.
test-race: ## Run the concurrent packages under the race detector; needs gcc
	@CGO_ENABLED=1 GOGC=$(or $(GOGC),400) $(TELL) "compiling with the race detector; the first run takes several minutes" \
	  $(GO_TEST) $(race-flags) -cpu 1 -short -timeout 1h $(call select,$(concurrent))

test-mariadb: ## Run test-mysql on MariaDB 11.8 and 10.11
	@for v in 11.8 10.11; do $(MAKE) test-mysql FLAVOR=mariadb MARIADB_VERSION=$$v; done

test-mysql57: ## Check, copy, follow and import a MySQL 5.7 source
	@root=$$(e2e/lab/versions/rootfs.sh 8.0); source=$$(e2e/lab/versions/rootfs.sh 5.7); \
	CNMSQL_MYSQL_ROOT=$$root CNMSQL_MYSQL57_ROOT=$$source $(GO_TEST) -count 1 -run MySQL57 ./instance/replicacluster && \
	CNMSQL_TEST_ALL=1 CNMSQL_MYSQL_ROOT=$$root CNMSQL_SOURCE_ROOT=$$source $(GO_TEST) -count 1 -run TestServerImport ./instance/manager

test-same-data: ## Copy generated databases and compare them (SEED= CASES= FLAVOR=)
	@root=$$($(server-root)); source=$$($(if $(SOURCE_VERSION),$(if $(mariadb),$(LAB) mariadb-root,e2e/lab/versions/rootfs.sh) $(SOURCE_VERSION))); \
	CNMSQL_MYSQL_ROOT=$$root go test -count 1 -timeout 0 -v -run TestGeneratedCasesAreEqualOrRefused ./instance/testing/samedata \
	  -seed $(SEED) -cases $(CASES) -shrink $(SHRINK) -source-root "$$source"

test-proxy: ## Compare random sessions with and without the proxy (SEED= SESSIONS= FLAVOR=)
	@root=$$($(server-root)); \
	CNMSQL_MYSQL_ROOT=$$root go test -count 1 -timeout 0 -v -exec 'env TMPDIR=/dev/shm' -run TestSessions/seeded ./instance/testing/samesession \
	  -seed $(SEED) -sessions $(SESSIONS) -session $(SESSION)

test-scaffold: ## Add a kind with kubebuilder in a copy, and run its operator
	@assets=$(envtest-assets); KUBEBUILDER_ASSETS=$$assets .ci/scaffold

sim-flags = -flavor $(FLAVOR) -seed $(SEED) $(if $(REPLAY),-replay) $(if $(FILE),-file $(FILE)) $(if $(PAIRS),-pairs) $(if $(LASTING),-lasting) \
  $(if $(RAISING),-raising) $(if $(REVOKING),-revoking) $(if $(ROLLING),-rolling) $(if $(FLUSHING),-flushing) $(if $(REWINDING),-rewinding) $(if $(RESUMING),-resuming) \
  $(if $(RECLONING),-recloning) $(if $(LISTING),-listing) $(if $(FOLLOWING),-following) $(if $(UPGRADING),-upgrading) \
  $(if $(PROFILE),-profile) $(if $(THREE),-three) $(if $(TWO),-two) \
  $(if $(RANDOM),-random) $(if $(STOPPING),-stopping) $(if $(LIMITING),-limiting) $(if $(SURGING),-surging) $(if $(READING),-reading) $(if $(RETURNING),-returning) \
  $(if $(MOVING),-moving) $(if $(RECREATING),-recreating) $(if $(ACCEPTING),-accepting) $(if $(CANCELLING),-cancelling) \
  $(if $(BACKGROUND),-background) $(if $(MUTANT),-mutant "$(MUTANT)")
sim: bin/sim ## Simulate faults under the profile and the smallest manifests (SEED= SCHEDULES= DURATION=)
	@bin/sim $(sim-flags) -mode $(MODE) -schedules $(SCHEDULES) -duration $(DURATION)

sim-all: bin/sim ## Run every generator on each flavor (SEED= SERIES= PERCENT=)
	@bin/sim -all '$(SERIES)' -seed $(SEED) -percent $(PERCENT)

bin/sim:
	@go build -ldflags '-s -w' -o $@ ./controllers/topology/sim/walk

sim-recovery: ## Simulate random backups and recoveries (SEED= HISTORIES= FAILOVERS=true)
	@go test -count 1 -timeout 0 -v -run TestRandomHistoriesRecover ./instance/backup/recoverymodel -seed $(SEED) -histories $(HISTORIES) -failovers=$(or $(FAILOVERS),false)

fuzz: ## Run the fuzz and property tests longer (FUZZTIME= CHECKS=)
	@status=0; .ci/fuzz $(FUZZTIME) || status=1; \
	  go test -count=1 -timeout 0 $$(grep -rl --include='*_test.go' 'rapid.Check' . | xargs -n1 dirname | sort -u) -rapid.checks=$(CHECKS) && exit $$status

##@ The gate and the slices, with the lab
.PHONY: gate slice slices bin/testrun
# The steps are in e2e/testrun/suites.go. A step's name must always mean the same tests, so these variables are refused.
overridden = $(strip $(foreach v,FLAVOR MARIADB_VERSION MYSQL_VERSION MODE RACE E2E FEATURE PACKAGES EXCEPT,$(if $(filter command environment,$(origin $v)),$v)))
testrun    = $(if $(overridden),$(error make $@ does not take $(overridden): use make e2e or make test-mysql))GOGC=$(or $(GOGC),300) \
  bin/testrun $(if $(filter command,$(origin SEED)),-seed $(SEED)) -tests '$(TESTS)'

gate: bin/testrun ## Run what must pass before a release (TESTS= SEED=)
	@$(testrun) run gate

slice: bin/testrun ## Run one slice of the other tests (SLICE=)
	@$(testrun) run $(SLICE)

slices: bin/testrun ## List the steps of the gate and of each slice
	@$(testrun) list

bin/testrun:
	@$(GO_COMPILE) -C e2e build -ldflags '-s -w' -o ../$@ ./testrun

##@ Variables
## FLAVOR=mariadb         for test-mysql and sim
## PACKAGES=./instance/backup/%  for test-mysql and test-race
## MARIADB_VERSION=10.11  for test-mysql
## MYSQL_VERSION=8.4      or 8.0; for test-mysql
## MODE=groupReplication  for sim
