# rkv: `make` builds build/rkvd and build/rkv. It needs GCC 16 or later.
#   make etcd             build/rkv-etcd, after sh scripts/deps.sh build etcd
#   make check            the include rules and all tests; warnings are errors.
#                         TESTS="unit cluster_test" runs only these; PASSED=FILE notes the passes
#                         there, and leaves out those of earlier runs
#   make check-quick      the set of sh scripts/check.sh; make check-long runs the others.
#                         With LINT=1, the lint runs among the tests
#   make lint             the format, scripts, and clang-tidy on all units (tests/lint.py).
#                         ONLY="src/rkv src/rpc" looks only at these paths
#   make analyze          each source alone: all warnings, and clang's analyzer; also ONLY=
#   make format           rewrites the sources as clang-format wants them
#   make clean
#   make help             these targets, those of scripts/make/install.mk (install, packages), and
#                         those of tests/tests.mk: tools for tests
#
#   CXXFLAGS, CFLAGS, LDFLAGS, CXX, CC     as usual: make CXXFLAGS="-O0 -g" for a debugger, or
#                                          make CXX=clang++-22
#   CPPFLAGS, TIRPC_INCLUDE                for libraries outside of /usr
#   SAN=address,undefined or SAN=thread    with sanitizers, in a folder of its own
#   UNITY=0                                compiles each source alone, not in units (units.sh in
#                                          scripts/make): slow at first, quicker after an edit
#   WERROR=1                               warnings are errors, as in make check
#   CCACHE=                                does not use ccache, though it is installed
#   V=1                                    shows the commands
#   FAILPOINTS=1                           also build/failpoints/rkvd, in which RKVD_FAILPOINTS has
#                                          something go wrong at named places; RKVD_FAILPOINTS=list
#                                          prints them (src/os/posix/failpoints.h).
#                                          RKVD_THRESHOLD_DIVISOR=n scales src/base/thresholds.h

SAN ?=
ifeq ($(origin CXX),default)
CXX := g++
endif
ifeq ($(origin CC),default)
CC := gcc
endif
RPCGEN ?= rpcgen
TIRPC_INCLUDE ?= /usr/include/tirpc
CLANG_FORMAT ?= clang-format-22
CLANG_TIDY ?= clang-tidy-22

BUILD := build$(if $(SAN),/$(SAN))
UNITY ?= 1
IN_UNITS := $(filter-out 0,$(UNITY))
GEN := $(BUILD)/gen

# Without -j, the cores and the free memory decide. Goals such as `clean all` stay in their order.
JOBS := $(shell sh scripts/make/jobs.sh $(if $(SAN),3000,1500))
PLAIN_GOALS := all etcd $(BUILD)/%
ifeq ($(MAKELEVEL)$(and $(word 2,$(MAKECMDGOALS)),$(filter-out $(PLAIN_GOALS),$(MAKECMDGOALS))),0)
MAKEFLAGS += -j$(JOBS)
endif

# -g1: functions and lines, for a backtrace.
CXXFLAGS ?= -O2 -g1
CFLAGS ?= -O2 -g1

# librkv.so needs this. All sources get it, so that they can share a precompiled header.
PIC := -fPIC -fno-semantic-interposition
SANITIZE := $(if $(SAN),-fsanitize=$(SAN) -fno-sanitize-recover=all -fno-omit-frame-pointer)
# The C++ library aborts at an empty optional, or at an index past size(). Sanitizers miss those.
SANITIZE += $(if $(SAN),-D_GLIBCXX_ASSERTIONS)
WARNINGS := -Wall -Wextra -Wconversion -Wshadow -Winvalid-pch
# The Abseil of Debian 12 includes <ciso646>, which answers with #warning.
WARNINGS += -Wno-cpp
# $(call gcc_only,OPTIONS): clang warns of options that it does not know.
IS_CLANG := $(findstring clang,$(shell $(CXX) --version 2>/dev/null))
gcc_only = $(if $(IS_CLANG),,$(1))
# Clang looks for the C++ library below /usr only. This names the one of the g++ on PATH.
GCC_LIBRARY := --gcc-install-dir=$(dir $(shell g++ -print-libgcc-file-name 2>/dev/null))
TOOLCHAIN := $(if $(IS_CLANG),$(GCC_LIBRARY))
# With this, -Wconversion means to clang what it means to GCC.
WARNINGS += $(if $(IS_CLANG),-Wno-sign-conversion)
# A newer compiler has new warnings, and they must not stop the build of a user.
WERROR ?= $(filter check check-quick check-long,$(MAKECMDGOALS))
AS_ERRORS := $(if $(filter-out 0,$(WERROR)),-Werror)
WARN := $(WARNINGS) $(AS_ERRORS)
# GCC warns of what the code of a sanitizer may leave uninitialized, not the program.
WARN += $(if $(SAN),$(call gcc_only,-Wno-maybe-uninitialized))
INCLUDE := -iquote src -iquote tests -isystem $(GEN) -isystem $(TIRPC_INCLUDE)
# A unit with several sources includes them: none is the main file, and their names are neighbours.
WARN += $(if $(IN_UNITS),$(call gcc_only,-Wno-subobject-linkage) -Wno-shadow)
# With ccache, all checkouts share their objects. So an object must not name its checkout, nor a
# precompiled header the times of its files. ccache takes such a header only with this sloppiness.
# No source uses __DATE__ or __TIME__.
CCACHE := $(shell command -v ccache)
export CCACHE_DEPEND := 1
export CCACHE_SLOPPINESS := pch_defines,time_macros
SHAREABLE := $(if $(CCACHE),-fdebug-prefix-map="$$PWD"=. \
                            $(if $(IS_CLANG),-Xclang -fno-pch-timestamp))
COMPILE_CXX = $(CCACHE) $(CXX) $(TOOLCHAIN) -std=c++23 $(WARN) $(INCLUDE) $(SANITIZE) $(PIC) \
              -pthread $(SHAREABLE) $(CPPFLAGS) $(CXXFLAGS)
# What rpcgen makes is C, and is compiled as it comes; it warns of unused things.
COMPILE_C = $(CC) -std=gnu23 -Wall -Wextra $(AS_ERRORS) -Wno-unused-variable -Wno-unused-parameter \
            -Wno-cast-function-type $(INCLUDE) $(SANITIZE) -fPIC -pthread $(CPPFLAGS) $(CFLAGS)
# Ends a command that compiles. Its warnings stay in a file, so that make check compiles it again.
KEEP_WARNINGS = $(if $(MAKE_TERMERR),-fdiagnostics-color) 2>$@.warnings; status=$$?; \
                cat $@.warnings >&2; [ -s $@.warnings ] || rm $@.warnings; exit $$status
# The programs need the libstdc++ of their compiler. If that is not the system's, they look for it
# in lib/rkv: a link in the build directory, and a copy below PREFIX. The compiler's own directory
# may have other libraries, which would hide those of the system.
LIBSTDCXX := $(realpath $(shell $(CXX) $(TOOLCHAIN) -print-file-name=libstdc++.so 2>/dev/null))
SYSTEM_LIBDIRS := /usr/lib/ /usr/lib64/ /usr/lib/%-linux-gnu/ /lib/ /lib64/ /lib/%-linux-gnu/
OWN_LIBSTDCXX := $(if $(filter-out $(SYSTEM_LIBDIRS),$(dir $(LIBSTDCXX))),lib/rkv/libstdc++.so.6)
RUN_PATH := $$ORIGIN/../lib/rkv:$$ORIGIN/lib/rkv
# All programs name the same libraries. With --as-needed, rkv does not load RocksDB at each start.
LINK_LIBRARY = $(CXX) $(TOOLCHAIN) $(SANITIZE) -pthread -Wl,--as-needed $(LDFLAGS)
LINK = $(LINK_LIBRARY) $(if $(OWN_LIBSTDCXX),-Xlinker -rpath='$(RUN_PATH)')
LIBS := -lrocksdb -ltirpc -lhiredis -labsl_throw_delegate -lspdlog -lfmt -lboost_program_options \
        -lsnappy -lxxhash -lz -lzstd -lcsv -lsimdjson -lisal -lsystemd -lssl -lcrypto
# See src/rpc/xdr_bytes.cc.
LIBS += -Wl,--wrap=xdr_bytes
# With a sanitizer, Abseil's B-tree checks its iterators and reports errors through this library.
LIBS += $(if $(SAN),-labsl_raw_logging_internal)

# $(call sources_in,FOLDERS): the C++ sources in and below these folders.
sources_in = $(filter $(addsuffix /%,$(1)),$(SOURCES))
SOURCES := $(sort $(shell find src tests -name '*.cc'))

# Sets UNIT_OF_path for each source in a unit. With units of this size, no compiler takes 1.5 GB.
UNIT_KIB := 260
# GCC looks for memory to free only from about 0.9 GB on, and then often. This saves time.
COLLECT := $(call gcc_only,--param ggc-min-heapsize=750000 --param ggc-min-expand=20)
$(foreach pair,$(if $(IN_UNITS),$(shell sh scripts/make/units.sh $(UNIT_KIB) $(SOURCES))),\
  $(eval UNIT_OF_$(pair)))
# $(call objects,SOURCES): the objects that hold these sources.
objects = $(sort $(foreach source,$(1),\
  $(BUILD)/$(if $(UNIT_OF_$(source)),unity/$(UNIT_OF_$(source)),obj/$(source:.cc=)).o))
UNIT_FILES := $(patsubst %.o,%.cc,$(filter $(BUILD)/unity/%,$(call objects,$(SOURCES))))

# Their recipe. HEADER is the precompiled header, and FLAGS come after those of all objects.
# -MD, not -MMD: what rpcgen makes is among the system's headers, and changes.
HEADER := $(BUILD)/src.h
FLAGS :=
define COMPILE
@mkdir -p $(@D)
$(call SAY,C++)
$(COMPILE_CXX) $(FLAGS) -include $(HEADER) -iquote . $(COLLECT) -MD -MP -c -o $@ $< \
  $(KEEP_WARNINGS)
endef
# Ends a recipe that has written $@.now. The file keeps its time if it is the same.
KEEP_IF_SAME = if cmp -s $@.now $@; then rm $@.now; else mv $@.now $@; fi

# The programs take what they need from build/src.a. It lacks librkv, which none of them needs, and
# the gateway, which alone needs protobuf and nghttp2.
LIBRARY_SOURCES := $(filter-out %/main.cc src/etcd/% src/librkv/%,$(call sources_in,src))
ETCD_SOURCES := $(filter-out %/main.cc,$(call sources_in,src/etcd))
STUBS := $(GEN)/kv_xdr.c $(GEN)/kv_svc.c $(GEN)/kv_clnt.c
SOURCE_OBJECTS := $(call objects,$(LIBRARY_SOURCES))
LIBRARY_OBJECTS := $(SOURCE_OBJECTS) $(STUBS:%.c=%.o)
MAINS := $(call objects,src/rkvd/main.cc src/rkv/main.cc)

# A line for each file that is made; V=1 shows the commands.
ifeq ($(V),)
.SILENT:
SAY = printf '%-5s %s\n' $(1) $@
else
SAY = :
endif

.DEFAULT_GOAL := all
.PHONY: all etcd check check-quick check-long lint analyze format install clean help FORCE
.PHONY: include-rules
.DELETE_ON_ERROR:
# Rules of one kind for several files name the files: what is met in pattern rules only is
# "intermediate" to make, which removes it and does not miss it.

FAILPOINTS ?=
all: $(BUILD)/rkvd $(BUILD)/rkv $(BUILD)/rkv.1 $(BUILD)/rkvd.8 $(BUILD)/kv_r.sh.1 \
     $(BUILD)/rkvd-join.8
all: $(if $(FAILPOINTS),$(BUILD)/failpoints/rkvd)

# An allocator for many small objects that come and go on one thread; sanitizers have their own.
ALLOCATOR := $(if $(SAN),,-ljemalloc)

$(BUILD)/rkvd: $(filter %/rkvd/main.o,$(MAINS)) $(BUILD)/src.a
	$(call SAY,link)
	$(LINK) -o $@ $^ $(LIBS) $(ALLOCATOR)

$(BUILD)/rkv: $(filter %/rkv/main.o,$(MAINS)) $(BUILD)/src.a
	$(call SAY,link)
	$(LINK) -o $@ $^ $(LIBS) -ledit

ETCD_OWN_OBJECTS := $(call objects,$(ETCD_SOURCES))
ETCD_MAIN := $(call objects,src/etcd/main.cc)
ETCD_OBJECTS := $(ETCD_OWN_OBJECTS) $(GEN)/etcd.pb.o
# A sanitizer wraps crypt_r. So the linker would drop libcrypt, which that wrapper calls.
ETCD_LIBS := -lnghttp2 -Wl,--push-state,--no-as-needed -lcrypt -Wl,--pop-state
# Newer versions of protobuf need parts of Abseil.
ETCD_LIBS += $(shell pkg-config --libs protobuf 2>/dev/null || echo -lprotobuf)
etcd: $(BUILD)/rkv-etcd $(BUILD)/rkv-etcd.8
$(BUILD)/rkv-etcd: $(ETCD_MAIN) $(ETCD_OBJECTS) $(BUILD)/src.a
	$(call SAY,link)
	$(LINK) -o $@ $^ $(LIBS) $(ETCD_LIBS) $(ALLOCATOR)
$(ETCD_OWN_OBJECTS) $(ETCD_MAIN): | $(GEN)/etcd.pb.h
$(GEN)/etcd.pb.h $(GEN)/etcd.pb.cc &: src/etcd/proto/etcd.proto | $(BUILD)/packages
	@mkdir -p $(GEN)
	@command -v protoc >/dev/null || { echo 'make: protoc is missing;' \
	  'on Debian, this installs what rkv-etcd needs: sh scripts/deps.sh etcd' >&2; exit 1; }
	protoc -I$(<D) --cpp_out=$(GEN) $<
# What protoc makes is compiled as it comes.
$(GEN)/etcd.pb.o: $(GEN)/etcd.pb.cc $(BUILD)/src.h
	$(call SAY,C++)
	$(COMPILE_CXX) -w -MD -MP -c -o $@ $<

# Its commands and options are those of the program.
$(BUILD)/rkv.1: docs/rkv.1.in $(BUILD)/rkv
	$(call SAY,man)
	$(BUILD)/rkv help man >$@.tables
	sed -e '/^@COMMANDS AND OPTIONS@$$/{r $@.tables' -e 'd}' $< >$@

# Their options are those of --help.
$(BUILD)/rkvd.8 $(BUILD)/rkv-etcd.8: $(BUILD)/%.8: docs/%.8 scripts/make/help_to_man.awk $(BUILD)/%
	$(call SAY,man)
	$(BUILD)/$* --help | awk -f scripts/make/help_to_man.awk >$@.options
	sed '/^\.\\" the options of $* --help$$/r $@.options' $< >$@
	rm $@.options

# The man pages of scripts are what --help prints.
$(BUILD)/kv_r.sh.1: scripts/kv_r.sh
$(BUILD)/rkvd-join.8: scripts/systemd/rkvd_join.sh
$(BUILD)/kv_r.sh.1: ABOUT := starts and drives the replicas of an rkv cluster
$(BUILD)/rkvd-join.8: ABOUT := makes this host a replica of a running rkv cluster
$(BUILD)/kv_r.sh.1 $(BUILD)/rkvd-join.8:
	@mkdir -p $(@D)
	$(call SAY,man)
	{ printf '%s\n' '.TH $(basename $(@F)) $(subst .,,$(suffix $@)) "2026" "rkv"' '.SH NAME' \
	    '$(basename $(@F)) \- $(ABOUT)' '.SH DESCRIPTION' .nf; \
	  bash $< --help | sed 's/-/\\-/g'; } >$@

$(BUILD)/src.a: $(LIBRARY_OBJECTS) $(BUILD)/sources
	rm -f $@
	ar rcs $@ $(LIBRARY_OBJECTS)

# Every build has the failpoints; only this program can arm them.
FAILPOINT_MAIN := $(BUILD)/failpoints/obj/src/rkvd/main.o
$(FAILPOINT_MAIN): src/rkvd/main.cc
	$(COMPILE)
$(FAILPOINT_MAIN): FLAGS := -DRKV_FAILPOINTS
$(BUILD)/failpoints/rkvd: $(FAILPOINT_MAIN) $(BUILD)/src.a
	@mkdir -p $(@D)
	$(call SAY,link)
	$(LINK) -o $@ $^ $(LIBS) $(ALLOCATOR)

# Every object needs src.h, so the link is there before a program runs.
ifneq ($(OWN_LIBSTDCXX),)
$(BUILD)/src.h: | $(BUILD)/$(OWN_LIBSTDCXX)
$(BUILD)/$(OWN_LIBSTDCXX): FORCE
	@mkdir -p $(@D)
	@[ "$$(readlink $@)" = '$(LIBSTDCXX)' ] || ln -sf '$(LIBSTDCXX)' $@
endif

# This file changes when an object has come or gone. The times of the objects do not tell that.
$(BUILD)/sources: FORCE
	@mkdir -p $(@D)
	@printf '%s\n' $(call objects,$(SOURCES)) >$@.now
	@$(KEEP_IF_SAME)

$(UNIT_FILES): $(BUILD)/unity/%.cc: FORCE
	@mkdir -p $(@D)
	@printf '#include "%s"\n' \
	  $(strip $(foreach source,$(SOURCES),$(if $(filter $*,$(UNIT_OF_$(source))),$(source)))) >$@.now
	@$(KEEP_IF_SAME)
$(UNIT_FILES:.cc=.o): %.o: %.cc
	$(COMPILE)
$(SOURCES:%.cc=$(BUILD)/obj/%.o): $(BUILD)/obj/%.o: %.cc
	$(COMPILE)
$(call objects,$(call sources_in,src)) $(FAILPOINT_MAIN): $(BUILD)/src.h | $(BUILD)/src.h.gch \
                                                          $(GEN)/kv.h $(GEN)/status_page.inc

# Headers of libraries that many sources read, compiled once. Each source includes what it needs all
# the same: make analyze reads it without this.
PRECOMPILED := algorithm array charconv chrono cstddef cstdint cstring deque expected filesystem \
               fmt/format.h functional map memory mutex optional random ranges set string \
               string_view thread utility variant vector
$(BUILD)/src.h: INCLUDED := $(PRECOMPILED)
# Without this line, the header would inherit the FLAGS of the first object that needs it.
$(BUILD)/src.h $(BUILD)/src.h.gch: FLAGS :=
# The first line makes all sources be compiled again when the flags are others.
$(BUILD)/src.h $(BUILD)/tests.h: FORCE | $(BUILD)/packages
	@echo '// $(subst ','\'',$(CXX) $(INCLUDE) $(SANITIZE) $(PIC) $(CPPFLAGS) $(CXXFLAGS))' \
	  $(FLAGS) >$@.now
	@printf '#include "%s"\n' $(INCLUDED) >>$@.now
	@$(KEEP_IF_SAME)
$(BUILD)/src.h.gch $(BUILD)/tests.h.gch: %.gch: %
	$(call SAY,C++)
	$(COMPILE_CXX) $(FLAGS) -x c++-header -MD -MP -o $@ $< $(KEEP_WARNINGS)

$(BUILD)/obj/%.c.o: %.c | $(GEN)/kv.h
	@mkdir -p $(@D)
	$(call SAY,C)
	$(COMPILE_C) -MD -MP -c -o $@ $< $(KEEP_WARNINGS)

$(STUBS:%.c=%.o): %.o: %.c
	$(call SAY,C)
	$(COMPILE_C) -MD -MP -c -o $@ $< $(KEEP_WARNINGS)

# The status page as a literal of C++.
$(GEN)/status_page.inc: src/server/monitor/status_page.html
	@mkdir -p $(@D)
	{ printf 'R"page('; cat $<; echo ')page"'; } >$@

# rpcgen names what it includes after its input, and refuses to overwrite: so it runs in $(GEN), on
# a copy, into a file that is not there.
$(GEN)/kv.x: kv.x | $(BUILD)/packages
	@mkdir -p $(@D)
	cp $< $@
$(GEN)/%.h: $(GEN)/%.x
	rm -f $@ && cd $(GEN) && $(RPCGEN) -M -h -o $(@F) $(<F)
$(GEN)/%_xdr.c: $(GEN)/%.x $(GEN)/%.h
	rm -f $@ && cd $(GEN) && $(RPCGEN) -M -c -o $(@F) $(<F)
$(GEN)/%_svc.c: $(GEN)/%.x $(GEN)/%.h
	rm -f $@ && cd $(GEN) && $(RPCGEN) -M -m -o $(@F) $(<F)
# Without KV_PEER_PROG, whose messages rkvd reads itself (src/server/peers/peer_service.h).
$(GEN)/kv_svc.c: $(GEN)/kv.x $(GEN)/kv.h
	mkdir -p $(GEN)/svc && sed '/^program KV_PEER_PROG/,$$d' $< >$(GEN)/svc/kv.x
	rm -f $@ && cd $(GEN)/svc && $(RPCGEN) -M -m -o ../kv_svc.c kv.x
$(GEN)/%_clnt.c: $(GEN)/%.x $(GEN)/%.h
	rm -f $@ && cd $(GEN) && $(RPCGEN) -M -l -o $(@F) $(<F)

# Looks once for what a build needs, and names the command that installs it.
NEEDED_HEADERS := absl/container/btree_set.h boost/program_options.hpp csv.h fmt/format.h \
                  hiredis/hiredis.h histedit.h isa-l/crc.h jemalloc/jemalloc.h nlohmann/json.hpp \
                  openssl/ssl.h protozero/pbf_reader.hpp rocksdb/db.h rpc/rpc.h simdjson.h \
                  snappy.h spdlog/spdlog.h systemd/sd-daemon.h tsl/robin_set.h xxhash.h zlib.h \
                  zstd.h
GCC_MIN := 16
$(BUILD)/packages:
	@mkdir -p $(@D)
	@missing=$$(for command in $(firstword $(CXX)) $(firstword $(CC)) $(RPCGEN); do \
	    command -v $$command >/dev/null || echo $$command; done; \
	  for header in $(NEEDED_HEADERS); do \
	    printf '#if !__has_include(<%s>)\n%s\n#endif\n' $$header $$header; done | \
	    $(CXX) $(INCLUDE) $(CPPFLAGS) -x c++ -std=c++23 -E -P - 2>/dev/null); \
	if [ -n "$$missing" ]; then \
	  echo "make: missing:" $$missing >&2; \
	  echo "make: on Debian, this installs what a build needs: sh scripts/deps.sh build" >&2; \
	  exit 1; \
	fi
	@printf '%s\n' '#include <version>' '#if _GLIBCXX_RELEASE < $(GCC_MIN)' '#error' '#endif' | \
	  $(CXX) $(TOOLCHAIN) -x c++ -std=c++23 -E - >/dev/null 2>&1 || { \
	  echo "make: rkv needs GCC $(GCC_MIN) or later, or clang 22 beside it. CXX is:" \
	    "$$($(CXX) --version | head -n 1)" >&2; \
	  echo "make: put the g++ and gcc of such a version first on PATH" >&2; \
	  exit 1; }
	@touch $@

include scripts/make/install.mk
include tests/tests.mk

# How many times as long as they say the tests may take.
TIMEOUT_FACTOR ?= $(if $(SAN),4,1)
# Only the command line may narrow make check, and not the environment.
TESTS :=
PASSED :=
LINT :=
check check-long $(if $(TESTS),check-quick): $(RELEASED_PROGRAMS) $(CHECK_PROGRAMS)
check check-long check-quick: all etcd $(QUICK_PROGRAMS)
	BUILD=$(BUILD) TIMEOUT_FACTOR=$(TIMEOUT_FACTOR) \
	  python3 tests/run.py $(PASSED:%=--passed %) \
	  $(or $(TESTS),$(if $(filter check,$@),--set quick --set long,--set $(@:check-%=%)) \
	  $(if $(LINT),--set lint))

lint analyze: $(TEST_HEADERS)
	CXX='$(CXX)' CLANG_FORMAT='$(CLANG_FORMAT)' CLANG_TIDY='$(CLANG_TIDY)' \
	  python3 -B tests/lint.py $(if $(filter analyze,$@),--alone) --jobs=$(JOBS) --only='$(ONLY)' \
	  --includes='$(INCLUDE) -isystem src/librkv' --warnings='$(TOOLCHAIN) $(WARNINGS) -pthread' \
	  --tidy-flags='$(GCC_LIBRARY)'
format:
	$(CLANG_FORMAT) -i $(shell git ls-files '*.h' '*.cc')

help:
	@sed -n '/^# \{0,3\}/!q; s/^# \{0,1\}//p' Makefile
	@echo
	@sed -n '/^# \{0,3\}/!q; s/^# \{0,1\}//p' scripts/make/install.mk
	@echo
	@sed -n '/^# \{0,3\}/!q; s/^# \{0,1\}//p' tests/tests.mk

clean:
	rm -rf build

# What was compiled with warnings is compiled again when they are errors.
WARNED := $(if $(AS_ERRORS),$(shell find $(BUILD) -name 'conda*' -prune -o \
                                 -name '*.warnings' -print 2>/dev/null))
$(WARNED:.warnings=): FORCE

# The pruned folders have other source trees, which an interrupted build leaves behind.
-include $(shell find $(BUILD) \( -name 'tmp.*' -o -path build/released -o -path build/deb \
                      -o -name 'conda*' \) -prune -o -type f -name '*.d' -print 2>/dev/null)
