# Installing and shipping:
#   make install DESTDIR= PREFIX=/usr/local
#                         also LIBDIR=$PREFIX/lib UNITS=$PREFIX/lib/systemd/system.
#                         With rkv-etcd, if make etcd has built it
#   make uninstall        removes what make install has put there, with the same variables
#   make dist             the sources: build/rkv-VERSION.tar.gz
#   make deb              Debian packages: build/deb/*.deb, after sh scripts/deps.sh build deb

PREFIX ?= /usr/local
DESTDIR ?=
LIBDIR = $(PREFIX)/lib
UNITS = $(PREFIX)/lib/systemd/system
DOC := $(PREFIX)/share/doc/rkv
# Where Debian's zsh looks for the functions of packages, and of what is installed beside them.
ZSH_FOLDER = $(if $(filter /usr,$(PREFIX)),vendor-completions,site-functions)

# ---- librkv, for the programs of others (src/librkv/librkv.h) ----------------------------------

VERSION := $(shell sed -n 's/.*kSoftwareVersion = "\(.*\)".*/\1/p' src/base/version.h)
# Changes when programs have to be built anew.
SONAME := librkv.so.1
SHARED_LIBRARY := $(BUILD)/lib/$(SONAME)
STATIC_LIBRARY := $(BUILD)/lib/librkv.a
LIBRKV_OBJECTS := $(call objects,$(wildcard src/librkv/*.cc))
LIBRKV_SOURCES := $(call sources_in,$(addprefix src/,base os/net rpc model client librkv))
all: $(SHARED_LIBRARY) $(STATIC_LIBRARY)

# A program of another compiler loads the system's libstdc++, so a newer one is linked in. But not
# its operators new and delete: a program may replace them, and frees the strings that librkv
# returns.
LINKED_LIBSTDCXX := $(if $(SAN),,$(OWN_LIBSTDCXX:%=$(BUILD)/lib/libstdc++-without-new.a))
$(LINKED_LIBSTDCXX): $(LIBSTDCXX)
	@mkdir -p $(@D)
	cat "$$($(CXX) $(TOOLCHAIN) -print-file-name=libstdc++.a)" >$@
	$(AR) d $@ $$($(AR) t $@ | grep -E '^(new|del)_op')
# The linker takes from src.a what these functions need, and no more.
$(SHARED_LIBRARY): src/librkv/librkv.map $(LIBRKV_OBJECTS) $(BUILD)/src.a $(LINKED_LIBSTDCXX)
	@mkdir -p $(@D)
	$(call SAY,link)
	$(LINK_LIBRARY) -shared -Wl,-soname,$(SONAME) -Wl,--version-script=$< $(if $(SAN),,-z defs) \
	  -o $@ $(filter %.o %.a,$^) -lfmt -ltirpc -lssl -lcrypto
# A program takes what it needs from it in the same way.
$(STATIC_LIBRARY): $(call objects,$(LIBRKV_SOURCES)) $(GEN)/kv_xdr.o
	@mkdir -p $(@D)
	rm -f $@
	$(AR) rcs $@ $^

# ---- install and uninstall -----------------------------------------------------------------------

# What depends on PREFIX, or is printed by a program, is made here first.
STAGE := $(BUILD)/install$(PREFIX)
# The way from the library to its headers.
TO_INCLUDE = $(shell realpath -ms --relative-to=$(LIBDIR) $(PREFIX)/include)
CMAKE_PACKAGE = $(LIBDIR)/cmake/librkv
.PHONY: stage uninstall dist
stage: all
	@mkdir -p $(STAGE)
	for shell in bash zsh fish; do \
	  $(BUILD)/rkv completion $$shell >$(STAGE)/rkv.$$shell || exit; \
	done
	for unit in rkvd@ rkv-etcd rkv-backup rkv-certificates; do \
	  sed 's|/usr/local/|$(PREFIX)/|g' scripts/systemd/$$unit.service \
	    >$(STAGE)/$$unit.service || exit; \
	done
	sed -f scripts/make/single_unit.sed $(STAGE)/rkvd@.service >$(STAGE)/rkvd.service
	for file in librkv.pc librkvConfig.cmake librkvConfigVersion.cmake; do \
	  sed -e 's|@PREFIX@|$(PREFIX)|; s|@LIBDIR@|$(LIBDIR)|; s|@TO_INCLUDE@|$(TO_INCLUDE)|' \
	    -e 's|@VERSION@|$(VERSION)|; s|@SONAME@|$(SONAME)|' \
	    src/librkv/$$file.in >$(STAGE)/$$file || exit; \
	done

# The protocols and formats, to which the docs point.
RULES := $(wildcard src/*/*/PROTOCOL.txt src/*/FORMAT.txt)
# MODE:FILE:PLACE
INSTALLED = \
    755:$(BUILD)/rkvd:$(PREFIX)/sbin/rkvd \
    755:scripts/systemd/rkvd_join.sh:$(PREFIX)/sbin/rkvd-join \
    755:$(BUILD)/rkv:$(PREFIX)/bin/rkv \
    $(if $(OWN_LIBSTDCXX),644:$(LIBSTDCXX):$(PREFIX)/$(OWN_LIBSTDCXX)) \
    755:scripts/kv_r.sh:$(PREFIX)/bin/kv_r.sh \
    $(foreach part,$(wildcard scripts/launcher/kv_r_*.sh),\
      644:$(part):$(PREFIX)/share/rkv/$(notdir $(part))) \
    755:scripts/systemd/copy_keys.sh:$(PREFIX)/share/rkv/copy_keys.sh \
    755:scripts/systemd/renew_copies.sh:$(PREFIX)/share/rkv/renew_copies.sh \
    644:scripts/monitoring/rkv_alerts.yml:$(PREFIX)/share/rkv/rkv_alerts.yml \
    644:scripts/monitoring/rkv_dashboard.json:$(PREFIX)/share/rkv/rkv_dashboard.json \
    644:$(STAGE)/rkv.bash:$(PREFIX)/share/bash-completion/completions/rkv \
    644:$(STAGE)/rkv.zsh:$(PREFIX)/share/zsh/$(ZSH_FOLDER)/_rkv \
    644:$(STAGE)/rkv.fish:$(PREFIX)/share/fish/vendor_completions.d/rkv.fish \
    644:$(STAGE)/rkvd@.service:$(UNITS)/rkvd@.service \
    644:$(STAGE)/rkvd.service:$(UNITS)/rkvd.service \
    644:scripts/systemd/rkvd@.socket:$(UNITS)/rkvd@.socket \
    644:$(STAGE)/rkv-backup.service:$(UNITS)/rkv-backup.service \
    644:scripts/systemd/rkv-backup.timer:$(UNITS)/rkv-backup.timer \
    644:$(STAGE)/rkv-certificates.service:$(UNITS)/rkv-certificates.service \
    644:scripts/systemd/rkv-certificates.timer:$(UNITS)/rkv-certificates.timer \
    644:$(BUILD)/rkv.1:$(PREFIX)/share/man/man1/rkv.1 \
    644:$(BUILD)/kv_r.sh.1:$(PREFIX)/share/man/man1/kv_r.sh.1 \
    644:$(BUILD)/rkvd.8:$(PREFIX)/share/man/man8/rkvd.8 \
    644:$(BUILD)/rkvd-join.8:$(PREFIX)/share/man/man8/rkvd-join.8 \
    644:kv.x:$(PREFIX)/include/rpcsvc/kv.x \
    644:src/librkv/librkv.h:$(PREFIX)/include/librkv.h \
    644:src/librkv/librkv_coordination.h:$(PREFIX)/include/librkv_coordination.h \
    644:$(STAGE)/librkv.pc:$(LIBDIR)/pkgconfig/librkv.pc \
    644:$(STAGE)/librkvConfig.cmake:$(CMAKE_PACKAGE)/librkvConfig.cmake \
    644:$(STAGE)/librkvConfigVersion.cmake:$(CMAKE_PACKAGE)/librkvConfigVersion.cmake \
    644:$(STATIC_LIBRARY):$(LIBDIR)/librkv.a \
    644:$(SHARED_LIBRARY):$(LIBDIR)/$(SONAME) \
    $(foreach file,readme.txt LICENSE replicas.conf docs/rpc.sample $(RULES) \
        $(wildcard docs/*.txt docs/*.png docs/*.svg docs/examples/*.*),\
      644:$(file):$(DOC)/$(file))
INSTALLED_ETCD = \
    755:$(BUILD)/rkv-etcd:$(PREFIX)/sbin/rkv-etcd \
    644:$(STAGE)/rkv-etcd.service:$(UNITS)/rkv-etcd.service \
    644:$(BUILD)/rkv-etcd.8:$(PREFIX)/share/man/man8/rkv-etcd.8
# The gateway is installed if make etcd has built it, or is about to. It is then kept up to date.
WITH_ETCD := $(or $(filter etcd,$(MAKECMDGOALS)),\
                  $(and $(wildcard $(BUILD)/rkv-etcd),$(wildcard $(BUILD)/rkv-etcd.8)))
all: $(if $(and $(WITH_ETCD),$(filter install,$(MAKECMDGOALS))),etcd)
LIBRARY_LINK = $(LIBDIR)/librkv.so

# The linker remembers the libraries of its own folders.
REFRESH_LINKER = $(if $(DESTDIR)$(filter-out /usr /usr/local,$(PREFIX)),,ldconfig || true)

install: stage
	for each in $(INSTALLED) $(if $(WITH_ETCD),$(INSTALLED_ETCD)); do \
	  IFS=:; set -- $$each; install -D -m $$1 $$2 "$(DESTDIR)$$3" || exit; \
	done
	ln -sf $(SONAME) "$(DESTDIR)$(LIBRARY_LINK)"
	$(REFRESH_LINKER)
	$(if $(DESTDIR)$(filter /usr /usr/local,$(PREFIX)),,printf '%s\n' \
	  'Programs and librkv are found under this prefix after:' \
	  '  export PATH=$(PREFIX)/bin:$(PREFIX)/sbin:$$PATH' \
	  '  export PKG_CONFIG_PATH=$(LIBDIR)/pkgconfig LD_LIBRARY_PATH=$(LIBDIR)' \
	  '  export librkv_DIR=$(CMAKE_PACKAGE)')

# Folders that other programs use as well stay.
uninstall:
	for each in $(INSTALLED) $(INSTALLED_ETCD) $(LIBRARY_LINK); do \
	  rm -f "$(DESTDIR)$${each##*:}" || exit; \
	done
	for folder in $(PREFIX)/share/rkv $(PREFIX)/lib/rkv $(DOC) $(CMAKE_PACKAGE); do \
	  [ ! -d "$(DESTDIR)$$folder" ] || find "$(DESTDIR)$$folder" -type d -empty -delete; \
	done
	$(REFRESH_LINKER)

# ---- the sources ---------------------------------------------------------------------------------

# What git has or would take; without git, as in what make dist makes, all but what was built.
SOURCE_FILES = { git ls-files --cached --others --exclude-standard 2>/dev/null | grep . || \
                 find . \( -path ./build -o -name .git \) -prune -o ! -type d -printf '%P\n'; } | \
               sort
RELEASE := rkv-$(VERSION)
dist:
	@mkdir -p $(BUILD)
	$(SOURCE_FILES) | tar --owner=0 --group=0 --numeric-owner --transform='s|^|$(RELEASE)/|S' \
	  -czf $(BUILD)/$(RELEASE).tar.gz -T -
	@echo $(BUILD)/$(RELEASE).tar.gz

# ---- Debian packages -----------------------------------------------------------------------------

# A hash of the sources that go into the packages.
HASH_SOURCES = $(SOURCE_FILES) | grep -v '^tests/' | xargs -d '\n' sha256sum | sha256sum

# From a copy of the sources, in which the packaging is where dpkg wants it. With flags of its own,
# so nothing of another build is used. The variables of this make are not for that one.
.PHONY: deb current-deb
deb:
	rm -rf build/deb
	mkdir -p build/deb/$(RELEASE)
	$(HASH_SOURCES) >build/deb/sources.now
	$(SOURCE_FILES) | tar -cf - -T - | tar -xf - -C build/deb/$(RELEASE)
	cp -r scripts/debian build/deb/$(RELEASE)/debian
	cd build/deb/$(RELEASE) && env -u MAKEFLAGS -u MFLAGS -u MAKELEVEL -u MAKEOVERRIDES \
	  dpkg-buildpackage --build=binary --no-sign --jobs=$(JOBS)
	rm -rf build/deb/$(RELEASE)
	mv build/deb/sources.now build/deb/sources
	ls -l build/deb/*.deb
# Runs make deb, unless its last run has built the same sources.
current-deb:
	$(HASH_SOURCES) | cmp -s - build/deb/sources || $(MAKE) deb
