# Tools for tests:
#   make release-check    all long checks in turn, as root; it goes on where it was stopped.
#                         CHECKS="thread fuzzers" runs these, also if they have passed
#   make unit             the unit and contract tests alone
#   make scenarios        writes the transcripts in tests/sim/scenario anew, for review
#   make sim SEED=n       simulates the cluster of a seed; also STEPS=n REPLICAS=3|5|7 REPLICATION=
#                         LOG=disk LOST_DISKS=1 LIGHT=1 TRACE=1 SHRINK=1
#   make sim-many FROM=n COUNT=n   many seeds, in WORKERS=2 processes; also REPLICAS= ... LIGHT=1
#   make sim-gateways SEED=n       simulates rkv-etcd and its clients; also COUNT=n TRACE=1
#   make sim-restores SEED=n       simulates rkv restore; the same
#   make sim-clients SEED=n        simulates clients, slow links and overload; the same
#   make sim-joins SEED=n          simulates hosts with --name, --join and --init; the same
#   make mutants          plants bugs in what is simulated, and says how each is found;
#                         BUGS="..." for some of them
#   make chaos            kills, pauses, cut links, power cuts, bad disks, failing roles, as root:
#                         ROUNDS=n, CHAOS_TESTS="crash pause ..." for some of them
#   make redis-nemesis    gateways to real Redis servers under resharding, failovers, kills and
#                         pauses: MINUTES=5 REDIS=redis-server SEED=n
#   make check-upgrade    from an optimized build of the last release under load
#   make check-clients    Kubernetes, Patroni, CoreDNS and Traefik on rkv-etcd, as root;
#                         CLIENTS="..." for some of them
#   make check-monitoring promtool, a real Prometheus, and the status page in Chromium, after
#                         sh scripts/deps.sh monitoring; screenshots go to SHOTS=build/shots
#   make check-packages   make deb, and the packages on bare hosts with systemd, as root
#   make check-containers make deb, and scripts/docker with a real engine, as root. These two need
#                         the sets of scripts/deps.sh that have their names
#   make check-kubernetes docs/kubernetes.txt on a real, rootless kubelet; start it as root. It
#                         needs micromamba. IMAGE=build/image.tar takes the one of check-containers
#   make check-newest     the demos and etcdctl with the newest libraries of conda-forge; it needs
#                         micromamba
#   make check-arm64      CRC-32C with the library for arm64, under qemu-user
#   make failover         how long writes and reads stop after the leader is gone: KILLS=100
#   make check-network    far, narrow, lossy and cut links, slow disks and pauses, beside etcd and
#                         the last release, as root; ROWS=PATTERN SYSTEMS="rkv etcd" for some.
#                         All take about an hour
#   make attacks          attacks rkvd and libtirpc's svc_run():
#                         tests/system/security/attacks/results.txt
#   make heavy-caller     legal calls with the largest effects, beside a plain client: MINUTES=10
#                         SEED=n TLS=1. On 2 cores it needs a quiet machine
#   make large-store      three replicas with GB=4 each in 512 MiB, through damage, a full disk and
#                         kills; as root, with 35 GB free
#   make fuzz             the libFuzzer targets of tests/fuzz, with clang, into build/fuzz; after
#                         sh scripts/deps.sh fuzz
#   make fuzz-run         runs them: SECONDS=n or RUNS=n for each, TARGETS="..." for some of them
#   make fuzz-merge       makes tests/fuzz/corpus anew, with what runs have found
#   make bench            rkv beside etcd, ZooKeeper and Redis, which it installs: writes tables of
#                         docs/performance.txt; also BENCH_OPTIONS="--runs 5 ...". With
#                         "--sections watches", "etcd", "lists" or "tls": only that table
#   make bench-disks      only the table "On bad disks", in 9 minutes; make bench includes it unless
#                         it has BENCH_OPTIONS
#   make bench-beside     long values, long lists and a large state beside the build in BESIDE=DIR,
#                         in 7 minutes; also BENCH_OPTIONS="--parts lists ..."
#   make bench-rpc        src/rpc beside libtirpc's svc_run(): calls per second, in three minutes
#   make bench-replicated clusters of rkvd (paxos, 2pc) beside etcd, about 22 minutes; also
#                         BENCH_OPTIONS="--replication forward ..."

# ---- build/tests: all tests and test tools of C++, linked once (tests/programs.h) ----------------

# The benches are programs of their own, and so is each other source with a main().
OWN_PROGRAMS := $(shell grep -l '^int main\b' $(filter-out tests/main.cc,$(call sources_in,tests)))
BENCH_SOURCES := $(filter-out tests/bench/page.cc tests/bench/redis_speed/%,\
                              $(call sources_in,tests/bench))
TEST_SOURCES := $(filter-out $(OWN_PROGRAMS) $(BENCH_SOURCES),$(call sources_in,tests)) \
                $(shell find tests/unit -name '*.c')
TEST_STUBS := $(GEN)/ledger_xdr.c $(GEN)/ledger_svc.c $(GEN)/ledger_clnt.c
SIM_SOURCES := $(filter-out tests/sim/scenario/%,$(filter tests/sim/%.cc,$(TEST_SOURCES)))
SIM_OBJECTS := $(call objects,$(SIM_SOURCES))
OTHER_TEST_OBJECTS := $(call objects,$(filter-out $(SIM_SOURCES) %.c,$(TEST_SOURCES)))
TEST_OBJECTS := $(SIM_OBJECTS) $(OTHER_TEST_OBJECTS) $(TEST_STUBS:%.c=%.o) \
                $(patsubst %.c,$(BUILD)/obj/%.c.o,$(filter %.c,$(TEST_SOURCES)))

# The linker keeps the first copy of an inline function, so the optimized objects come first.
$(BUILD)/tests: $(LIBRARY_OBJECTS) $(ETCD_OBJECTS) $(TEST_OBJECTS) $(BUILD)/sources
	$(call SAY,link)
	$(LINK) -o $@ $(filter %.o,$^) $(LIBS) $(ETCD_LIBS) $(ALLOCATOR) -ledit -lcppunit

TEST_HEADERS := $(GEN)/kv.h $(GEN)/ledger.h $(GEN)/kv_types.inc $(GEN)/etcd.pb.h \
                $(GEN)/status_page.inc
# Most run for a few seconds, so what counts is the time to compile them.
TEST_CXXFLAGS := -Og
$(BUILD)/tests.h $(BUILD)/tests.h.gch: FLAGS := $(TEST_CXXFLAGS)
$(BUILD)/tests.h: INCLUDED = $(PRECOMPILED) unit/compact_cppunit.h
$(OTHER_TEST_OBJECTS): HEADER := $(BUILD)/tests.h
$(OTHER_TEST_OBJECTS): FLAGS := $(TEST_CXXFLAGS)
$(OTHER_TEST_OBJECTS): $(BUILD)/tests.h tests/unit/compact_cppunit.h | $(BUILD)/tests.h.gch \
                       $(TEST_HEADERS)
# With -O1 the simulator compiles in two thirds of the time, and runs 1.5 % more instructions.
# GCC then does without the precompiled header. Clang keeps -O2, because it fails on a precompiled
# header of another level.
$(SIM_OBJECTS): FLAGS := $(if $(filter -O2,$(CXXFLAGS)),$(call gcc_only,-O1 -Wno-invalid-pch))
$(SIM_OBJECTS): $(BUILD)/src.h | $(BUILD)/src.h.gch $(TEST_HEADERS)
# The benches and the other programs are optimized as the product is.
$(filter-out $(TEST_OBJECTS),$(patsubst %.cc,$(BUILD)/obj/%.o,$(call sources_in,tests))): \
  $(BUILD)/src.h | $(BUILD)/src.h.gch $(GEN)/kv.h

$(TEST_STUBS:%.c=%.o) $(GEN)/kv_refusals.o: %.o: %.c
	$(call SAY,C)
	$(COMPILE_C) -MD -MP -c -o $@ $< $(KEEP_WARNINGS)
$(GEN)/ledger.x: tests/unit/rpc/ledger.x | $(BUILD)/packages
	@mkdir -p $(@D)
	cp $< $@
# Every type of kv.x, by the routines that rpcgen declares: none can be forgotten.
$(GEN)/kv_types.inc: $(GEN)/kv.h
	grep -o 'xdr_kv_[a-z0-9_]*' $< | sort -u | sed 's/^xdr_\(.*\)/KV_TYPE(\1)/' >$@
# rpcgen's dispatcher names every procedure of kv.x. A server of the tests defines those that it
# serves, and these weak functions refuse the others.
$(GEN)/kv_refusals.c: $(GEN)/kv.h
	printf '%s\n' '#include <kv.h>' '#include <string.h>' \
	  '#define REFUSE(name, Args, Result) __attribute__((weak)) \' \
	  '  bool_t name(Args args, Result result, struct svc_req* request) { \' \
	  '    memset(result, 0, sizeof *result); svcerr_noproc(request->rq_xprt); return FALSE; }' >$@
	sed -n 's/^extern *bool_t \(.*_svc\)(\(.*\), struct svc_req \*);/REFUSE(\1, \2)/p' $< >>$@
	echo '__attribute__((weak)) int kv_prog_2_freeresult(SVCXPRT* transport, xdrproc_t routine,' \
	  'caddr_t result) { return kv_prog_1_freeresult(transport, routine, result); }' >>$@

$(BUILD)/shifted_clock.so: tests/system/lib/shifted_clock.c | $(BUILD)/packages
	$(call SAY,C)
	$(CC) -Wall -Wextra $(AS_ERRORS) $(CFLAGS) -shared -fPIC -o $@ $<

QUICK_PROGRAMS := $(addprefix $(BUILD)/,tests failpoints/rkvd stock_client shifted_clock.so)
CHECK_PROGRAMS := $(QUICK_PROGRAMS) $(addprefix $(BUILD)/,stock_threads stock_server \
                  service_launcher attacks_stock_server simulator fuzz_targets.so network_relay)
# The programs of the last release, for the tests of upgrades. A tree without history lacks them.
RELEASED := $(lastword $(file <tests/releases.txt))
RELEASED_PROGRAMS := $(if $(shell git cat-file -e $(RELEASED) 2>&1 || echo none),,\
                       build/released/$(RELEASED)/rkv)
CHECK_PROGRAMS += $(RELEASED_PROGRAMS)
build/released/$(RELEASED)/rkv: tests/system/upgrade/released/build.sh
	$(call SAY,old)
	bash $< $(RELEASED) $(@D)

.PHONY: check-upgrade
check-upgrade: build/released/$(RELEASED)/optimized/rkv
	FULL_LOAD=1 $(MAKE) check TESTS='upgrade_test joining_upgrade_test'
build/released/$(RELEASED)/optimized/rkv: tests/system/upgrade/released/build.sh
	$(call SAY,old)
	bash $< $(RELEASED) $(@D) -O2

include-rules:
	python3 tests/include_rules.py

.PHONY: unit scenarios sim sim-many mutants chaos failover redis-nemesis attacks heavy-caller
.PHONY: sim-gateways sim-restores sim-clients sim-joins release-check check-network
.PHONY: large-store fuzz fuzz-run fuzz-merge bench bench-disks bench-rpc bench-replicated
.PHONY: bench-beside

release-check:
	bash tests/release_check.sh $(CHECKS)

unit: $(BUILD)/tests
	TSAN_OPTIONS="suppressions=tests/tsan.supp die_after_fork=0" $< unit

scenarios: $(BUILD)/tests
	$< scenario --rewrite tests/sim/scenario/*.script

# ---- programs in C, on rpcgen's stubs and libtirpc alone, as a user of kv.x would write them -----

$(BUILD)/stock_%: tests/system/clients/stock_%.c $(GEN)/kv_xdr.o $(GEN)/kv_clnt.o
	$(call SAY,C)
	$(COMPILE_C) $(LDFLAGS) -o $@ $(filter %.c %.o,$^) -ltirpc $(KEEP_WARNINGS)

$(BUILD)/service_launcher: tests/system/install/service_launcher.c | $(BUILD)/packages
	$(call SAY,C)
	$(COMPILE_C) $(LDFLAGS) -o $@ $< $(KEEP_WARNINGS)

$(BUILD)/network_relay: tests/system/replication/network/relay.c | $(BUILD)/packages
	$(call SAY,C)
	$(COMPILE_C) $(LDFLAGS) -o $@ $< $(KEEP_WARNINGS)

$(BUILD)/attacks_stock_server: $(BUILD)/obj/tests/system/security/attacks/stock_server.o \
                               $(GEN)/kv_refusals.o $(GEN)/kv_svc.o $(GEN)/kv_xdr.o
	$(call SAY,link)
	$(LINK) -o $@ $^ -ltirpc

# ---- the simulator -------------------------------------------------------------------------------

SIM_FLAGS = --replicas $(or $(REPLICAS),3) $(REPLICATION:%=--replication %) \
            $(LOG:%=--log %) $(if $(LOST_DISKS),--lost-disks) $(if $(LIGHT),--light)
sim: $(BUILD)/tests
	$< sim --seed $(or $(SEED),1) $(STEPS:%=--steps %) $(if $(TRACE),--trace) \
	  $(if $(SHRINK),--shrink) $(SIM_FLAGS)
sim-many: $(BUILD)/tests
	$< sim --from $(or $(FROM),1) --count $(or $(COUNT),100) --workers $(or $(WORKERS),2) \
	  $(SIM_FLAGS)
sim-gateways sim-restores sim-clients sim-joins: sim-%s: $(BUILD)/tests
	$< $*-sim $(or $(SEED),1) $(or $(COUNT),1) $(if $(TRACE),--trace)

# The simulator as a program of its own. make check links it, to notice when make mutants could not.
$(BUILD)/simulator: $(BUILD)/obj/tests/sim/mutants/main.o $(SIM_OBJECTS) $(ETCD_OBJECTS) \
                    $(BUILD)/src.a
	$(call SAY,link)
	$(LINK) -o $@ $^ $(LIBS) $(ETCD_LIBS) $(ALLOCATOR)

# That program with bugs in it: this Makefile builds it in a copy of the tree with the patches.
# RKV_PLANTED names the bug of a run.
MUTANTS := build/mutants
mutants:
	bash tests/sim/mutants/plant.sh $(MUTANTS)
	$(MAKE) -C $(MUTANTS) BUILD=planted planted/simulator
	bash tests/sim/mutants/run.sh $(MUTANTS)/planted/simulator $(BUGS)

# ---- real clusters under stress ------------------------------------------------------------------

CHAOS_TESTS ?= crash two_phase_commit_crash pause partition power_cut disk_error role_failure \
               failpoints
chaos: all $(CHECK_PROGRAMS)
	BUILD=$(BUILD) CHAOS_ROUNDS=$(or $(ROUNDS),10) bash tests/system/lib/chaos/run.sh $(CHAOS_TESTS)
failover: all $(CHECK_PROGRAMS)
	BUILD=$(BUILD) CHAOS_KILLS=$(or $(KILLS),100) bash tests/system/lib/chaos/run.sh failover
check-network: all etcd $(BUILD)/tests $(BUILD)/network_relay $(RELEASED_PROGRAMS)
	python3 -B tests/system/replication/network/main.py --build $(BUILD) \
	  --released build/released/$(RELEASED) --rows '$(ROWS)' $(SYSTEMS)
redis-nemesis: all $(BUILD)/tests
	BUILD=$(BUILD) python3 -B tests/system/redis/redis_nemesis/main.py $(MINUTES:%=--minutes %) \
	  $(REDIS:%=--redis %) $(SEED:%=--seed %)

attacks: all $(CHECK_PROGRAMS)
	$(BUILD)/tests attacks --target rkvd --target stock \
	  --table tests/system/security/attacks/results.txt

WITH_LIB := PYTHONPATH=$(CURDIR)/tests/system/lib
# The logs and the data of the replicas stay in $(BUILD)/heavy-caller until the next run.
heavy-caller: all
	rm -rf $(BUILD)/heavy-caller && mkdir $(BUILD)/heavy-caller
	cd $(BUILD)/heavy-caller && RKVD=$(abspath $(BUILD))/rkvd RKV=$(abspath $(BUILD))/rkv \
	  $(WITH_LIB) python3 -B $(CURDIR)/tests/system/security/heavy_caller.py \
	  $(MINUTES:%=--minutes %) $(SEED:%=--seed %) $(if $(TLS),--tls)

# After a failure, the logs and the data stay in $(BUILD)/large-store until the next run.
large-store: all
	rm -rf $(BUILD)/large-store && mkdir $(BUILD)/large-store
	cd $(BUILD)/large-store && RKVD=$(abspath $(BUILD))/rkvd RKV=$(abspath $(BUILD))/rkv \
	  $(WITH_LIB) unshare --mount python3 -B $(CURDIR)/tests/system/store/large_store.py \
	  $(GB:%=--gb %)
	rm -r $(BUILD)/large-store

# ---- etcd's clients; monitoring; packages and containers, after sh scripts/deps.sh build deb -----

.PHONY: check-clients check-monitoring check-packages check-containers
check-clients: all etcd
	BUILD=$(BUILD) bash tests/system/etcd/etcd_clients/run.sh $(CLIENTS)
check-monitoring: all etcd
	BUILD=$(BUILD) bash tests/system/monitoring/monitoring_check.sh
check-packages: current-deb
	bash tests/system/install/package_check.sh
check-containers: current-deb all
	bash tests/system/install/container_check.sh

# ---- Kubernetes ----------------------------------------------------------------------------------

.PHONY: check-kubernetes
check-kubernetes: all etcd
	BUILD=$(BUILD) IMAGE='$(IMAGE)' bash tests/system/kubernetes/run.sh

# ---- other libraries and processors --------------------------------------------------------------

.PHONY: check-newest check-arm64
check-newest check-arm64: check-%:
	bash tests/system/build/$*_check.sh

# ---- libFuzzer -----------------------------------------------------------------------------------

# Each target is a program. It takes what it needs from archives of all other sources.
FUZZ_SOURCES := $(wildcard tests/fuzz/*.cc) tests/unit/rpc/ledger_service.cc \
                tests/sim/memory_folder.cc
FUZZ_MAINS := $(shell grep -l '^RKV_FUZZ_TARGET' $(FUZZ_SOURCES))
FUZZ_TARGETS := $(basename $(notdir $(FUZZ_MAINS)))
FUZZ_HELPERS := $(patsubst %.cc,$(BUILD)/obj/%.o,$(filter-out $(FUZZ_MAINS),$(FUZZ_SOURCES)))
FUZZ_ARCHIVES := $(BUILD)/fuzzed.a $(BUILD)/src.a
FUZZ_LIBS := $(LIBS) $(ETCD_LIBS) -ledit
$(BUILD)/fuzzed.a: $(ETCD_OBJECTS) $(TEST_STUBS:%.c=%.o)
$(BUILD)/fuzz_helpers.a: $(FUZZ_HELPERS)
$(BUILD)/fuzzed.a $(BUILD)/fuzz_helpers.a:
	rm -f $@
	ar rcs $@ $^
$(FUZZ_SOURCES:%.cc=$(BUILD)/obj/%.o): | $(TEST_HEADERS)
$(FUZZ_TARGETS:%=$(BUILD)/%): $(BUILD)/%: $(BUILD)/obj/tests/fuzz/%.o $(BUILD)/fuzz_helpers.a \
                                          $(FUZZ_ARCHIVES)
	$(call SAY,link)
	$(LINK) -fsanitize=fuzzer -o $@ -Wl,--start-group $^ -Wl,--end-group $(FUZZ_LIBS)
# make check links all targets without libFuzzer, to notice when make fuzz could not.
$(BUILD)/fuzz_targets.so: $(call objects,$(FUZZ_SOURCES)) $(FUZZ_ARCHIVES)
	$(call SAY,link)
	$(LINK) -shared $(if $(SAN),,-z defs) -o $@ $^ $(FUZZ_LIBS)

FUZZ_CXX ?= clang++-22
FUZZ_CC ?= clang-22
# Without the check of function types: ONC RPC calls every XDR routine as an xdrproc_t.
FUZZ_FLAGS := -O1 -g1 -fsanitize=fuzzer-no-link -fno-sanitize=function
TARGETS ?= $(FUZZ_TARGETS)
fuzz:
	$(MAKE) BUILD=build/fuzz SAN=address,undefined CXX=$(FUZZ_CXX) CC=$(FUZZ_CC) \
	  CXXFLAGS='$(FUZZ_FLAGS) -DRKV_LIBFUZZER' CFLAGS='$(FUZZ_FLAGS)' $(TARGETS:%=build/fuzz/%)
fuzz-run: fuzz $(BUILD)/tests
	bash tests/fuzz/run.sh "$(SECONDS)" "$(RUNS)" $(TARGETS)
fuzz-merge: fuzz $(BUILD)/tests
	bash tests/fuzz/merge.sh $(TARGETS)

# ---- benches -------------------------------------------------------------------------------------

# They have procedures of their own under kv.x, so their servers take src/rpc without the service.
BENCH := $(BUILD)/bench
BENCH_OBJ := $(BUILD)/obj/tests/bench
BENCH_SERVER_OBJECTS := $(BENCH_OBJ)/workload.o $(addprefix $(GEN)/,kv_refusals.o kv_svc.o kv_xdr.o)
BENCH_CLIENT_OBJECTS := $(addprefix $(BENCH_OBJ)/,loopback.o workload.o) \
                        $(addprefix $(BUILD)/obj/tests/system/lib/launch/,cluster.o process.o)
BENCH_RPC_OBJECTS := $(call objects,$(call sources_in,src/base src/os/net src/rpc))

$(BENCH)/bench: $(BENCH_OBJ)/main.o $(BENCH_OBJ)/load.o $(BENCH_CLIENT_OBJECTS) $(GEN)/kv_xdr.o
$(BENCH)/runtime_server: $(BENCH_OBJ)/runtime_server.o $(BENCH_SERVER_OBJECTS) $(BENCH_RPC_OBJECTS)
$(BENCH)/stock_server: $(BENCH_OBJ)/stock_server.o $(BENCH_OBJ)/loopback.o $(BENCH_SERVER_OBJECTS)
$(BENCH)/%:
	@mkdir -p $(@D)
	$(call SAY,link)
	$(LINK) -o $@ $^ -ltirpc -lssl -lcrypto -lfmt -lxxhash

BENCH_REPLICATED_SOURCES := $(sort $(wildcard tests/bench/replicated/*.cc))
$(BENCH)/bench_replicated: $(BENCH_REPLICATED_SOURCES:%.cc=$(BUILD)/obj/%.o) \
                           $(BENCH_OBJ)/page.o $(BENCH_CLIENT_OBJECTS) $(BUILD)/src.a
	@mkdir -p $(@D)
	$(call SAY,link)
	$(LINK) -o $@ $^ $(LIBS)

bench:
	sh scripts/deps.sh bench
	$(MAKE) $(BENCH)/bench_replicated $(BUILD)/rkvd $(BUILD)/rkv-etcd
	$(BENCH)/bench_replicated --table docs/performance.txt $(BENCH_OPTIONS)
	$(if $(BENCH_OPTIONS),,$(MAKE) bench-disks)
bench-disks:
	sh scripts/deps.sh bench
	$(MAKE) $(BUILD)/rkvd $(BUILD)/rkv
	python3 tests/bench/bad_disks.py --build $(BUILD) --table docs/performance.txt $(BENCH_OPTIONS)
bench-beside: $(BENCH)/bench_replicated $(BUILD)/rkvd $(BUILD)/rkv-etcd
	$< --beside $(or $(BESIDE),$(BUILD)) $(BENCH_OPTIONS)
bench-rpc: $(addprefix $(BENCH)/,bench runtime_server stock_server)
	$<
bench-replicated: $(BENCH)/bench_replicated $(BUILD)/rkvd
	$< $(BENCH_OPTIONS)
