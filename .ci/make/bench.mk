# The benchmarks. make help-bench lists them; docs/internals/testing.md describes them.

RUNS ?= $(if $(HEAVY),1,10)

##@ Benchmarks on the lab
.PHONY: bench-failover bench-load bench-startup bench-scale bench-clients
comma := ,
group-bench := -sides ours-gr,gr -ways switchover,delete,kill,node
bench-failover: build image bin/kubectl ## Measure write downtime (RUNS= TARGETS=1 DEFAULTS=1 STALLS=1 HEAVY=1 BENCH=)
	@cd e2e && $(TELL) "compiling the benchmark" go build -o ../bin/bench ./bench
	@bin/bench -archive bin/operator.tar -nodes $${NODES:-3} -runs $(RUNS) $(if $(mariadb),-sides $(if $(HEAVY)$(DEFAULTS),,ours$(comma))mariadb) $(if $(group),$(group-bench)) $(if $(TARGETS),-targets) $(if $(DEFAULTS),-defaults) $(if $(STALLS),-stalls) $(if $(HEAVY),-heavy) $(BENCH)

bench-load: build image bin/kubectl ## Measure throughput and lag; needs sysbench and gcc
	@cd e2e && $(TELL) "compiling the benchmark" go build -o ../bin/bench ./bench
	@bin/bench load -archive bin/operator.tar $(BENCH)

bench-startup: build image bin/kubectl ## Measure the time until a new Cluster is Ready
	@cd e2e && $(TELL) "compiling the benchmark" go build -o ../bin/bench ./bench
	@bin/bench startup -archive bin/operator.tar $(BENCH)

bench-scale: build image bin/kubectl ## Measure a Cluster's life at a size and at ten times that (SIZE=1GiB BENCH=)
	@cd e2e && $(TELL) "compiling the benchmark" go build -o ../bin/bench ./bench
	@bin/bench scale -archive bin/operator.tar -flavor $(FLAVOR) -size $(or $(SIZE),1GiB) $(BENCH)

bench-clients: build image bin/kubectl ## Measure five drivers and the proxy sidecar; installs them
	@$(TELL) "installing the clients" e2e/clients/install.sh bin/client-programs
	@cd e2e && $(TELL) "compiling the benchmark" go build -o ../bin/bench-clients ./clients
	@bin/bench-clients -flavor $(FLAVOR) -mariadb-version $(MARIADB_VERSION) -mysql-version '$(MYSQL_VERSION)' $(BENCH)

##@ Benchmarks without the lab
.PHONY: bench-backup bench-seed bench-same-data bench-warm-up bench-fleet bench
bench-backup: ## Measure backup and restore (SIZE=2GiB LARGE= BENCH=FullBackup); needs zstd
	@command -v zstd >/dev/null || { echo "install zstd, which the backup is compared with" >&2; exit 1; }
	@$(if $(BENCH),,go build -o bin/bench-instance ./cmd/instance &&) go test -c -o bin/bench-backup ./instance/backup/job
	@root=$$($(if $(older-mysql),e2e/lab/versions/rootfs.sh $(older-mysql),$(LAB) mysql-root)) && minio=$${CNMSQL_MINIO:-$$(e2e/s3/server.sh minio)} && \
	CNMSQL_MYSQL_ROOT=$$root CNMSQL_MINIO=$$minio CNMSQL_BENCH_INSTANCE="$(CURDIR)"/bin/bench-instance CNMSQL_BENCH_SIZE=$(patsubst %B,%,$(or $(SIZE),2GiB)) \
	  CNMSQL_BENCH_LARGE=$(patsubst %B,%,$(LARGE)) bin/bench-backup -test.run '^TestBenchmark$(BENCH)$$'

bench-seed: ## Measure a seed by dump, and the import of a server (SIZE=2GiB)
	@go test -c -o bin/bench-seed ./instance/dump
	@root=$$($(if $(older-mysql),e2e/lab/versions/rootfs.sh $(older-mysql),$(LAB) mysql-root)) && \
	CNMSQL_MYSQL_ROOT=$$root CNMSQL_BENCH_SIZE=$(patsubst %B,%,$(or $(SIZE),2GiB)) "$(CURDIR)"/bin/bench-seed -test.run '^TestBenchmark$$'

bench-same-data: ## Measure kubectl cnmsql verify beside pt-table-checksum (SIZE=2GiB TABLES=10000 BENCH=Rows|Tables)
	@go test -c -o bin/bench-verify ./instance/manager/backup
	@root=$$($(server-root)) && toolkit=$$($(LAB) percona-toolkit) && \
	GOGC=100 CNMSQL_MYSQL_ROOT=$$root CNMSQL_PERCONA_TOOLKIT=$$toolkit CNMSQL_BENCH_SIZE=$(patsubst %B,%,$(or $(SIZE),2GiB)) \
	  "$(CURDIR)"/bin/bench-verify -test.run '^$$' -test.bench '$(or $(BENCH),.)' -test.benchtime 1x -tables $(or $(TABLES),10000)

bench-warm-up: ## Measure a cold and a warmed successor at 3,000 IOPS (BENCH="-hot-mib 512"); needs root
	@go test -c -o bin/bench-warm-up ./instance/server/warmup
	@root=$$($(server-root)) && CNMSQL_MYSQL_ROOT=$$root bin/bench-warm-up -test.run '^$$' -test.bench Successor -test.benchtime 1x $(BENCH)

bench-fleet: build bin/envtest ## Measure the operator with 300 Clusters (BENCH="-sizes 30,120")
	@$(TELL) "compiling the benchmark" go build -o bin/bench-fleet ./instance/testing/fleet/bench
	@GOGC=400 bin/bench-fleet -cert-manager "$$(go list -m -f '{{.Dir}}' github.com/cert-manager/cert-manager)/deploy/crds" $(BENCH)

bench: ## Run the Go benchmarks
	@go test -run '^$$' -bench . -benchmem ./api/... ./controllers/... ./instance/...

##@ Variables
## FLAVOR=mariadb         for bench-failover, bench-scale and bench-clients
## MODE=groupReplication  for bench-failover
