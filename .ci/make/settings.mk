# The variables that several files share.

# make sim and make chaos.
SEED     ?= 1
DURATION ?= 10m
# make e2e: one of FEATURES, or empty for all.
FEATURE  ?=
FEATURES := cluster failover maintenance security operator backup mariadb operations group replica
ifneq ($(filter-out $(FEATURES),$(FEATURE))$(word 2,$(FEATURE)),)
$(error FEATURE must be one of: $(FEATURES))
endif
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

BIN      := bin
DIST     := dist
host     := $(shell uname -s)
# The operator and the instance manager run only on Linux.
PROGRAMS := $(if $(filter linux Linux,$(or $(GOOS),$(host))),operator instance) kubectl-cnmsql

LAB     := e2e/lab/lab
TOOL    := go tool -modfile=go.tools.mod
# The compiler is faster if it collects garbage only near a limit.
GO_COMPILE := env GOGC=$(or $(GOGC),off) GOMEMLIMIT=$(or $(GOMEMLIMIT),1GiB) go
GO_BUILD   := $(GO_COMPILE) build
# make test, make gate and make slice replace this with a program that records the results.
GO_TEST := go test
TELL    := "$(CURDIR)"/.ci/tell
KUBECTL ?= $(if $(filter-out Linux,$(host))$(shell command -v kubectl),kubectl,bin/kubectl)
LDFLAGS := -s -w -X cnmsql.co/operator/cmd/internal/program.version=$(VERSION)
# Programs, tests and tools use the same flags and embed no path, so they share Go's build cache, also between checkouts.
export CGO_ENABLED := 0
# golangci-lint runs the analyzers of go vet, so go test need not analyze every dependency again.
# The linker drops debug information, so the compiler need not write it.
go-flags := -trimpath -buildvcs=false -vet=off -gcflags=all=-dwarf=false
export GOFLAGS := $(filter-out $(go-flags),$(GOFLAGS)) $(go-flags)
# These settings of the user's would break the modules and the scripts.
export GOWORK := off
export GO111MODULE := on
unexport CDPATH
# The race detector needs cgo. The instance manager must still be static, because it runs in the server's image.
race-flags   := -race -tags netgo,osusergo
race-ldflags := -linkmode external -extldflags -static
# The modules that are linted and tested. The lab's components have their own.
MODULES := . e2e e2e/lab config/helm config/release

# Makes the target a symbolic link to a path.
link = mkdir -p bin && to=$(1) && { [ "$$(readlink $@)" = "$$to" ] || { rm -rf $@ && ln -s "$$to" $@; }; }
# Downloads the modules that some packages of a module import.
download = go -C $(1) list -deps $(2) >/dev/null || \
  { echo "cannot load the Go packages. If a download failed, check the network and: go env GOPROXY" >&2; exit 1; }
# Prints a file's headings, its documented targets, and its lines that start with "## ".
list-targets = awk 'BEGIN {FS = ":.*\#\# "} /^\#\#@/ {printf "\n%s\n", substr($$0, 5)} /^\#\# / {print " " substr($$0, 3)} \
  /^[a-z0-9-]+:.*\#\# / {printf "  %-16s %s\n", $$1, $$2}' $(1)
