# The simulator with bugs in it: a copy of what it simulates, with planted.patch, and RKV_PLANTED
# names the bug of a run.
MUTANTS := build/mutants
MUTANT_SOURCES := $(wildcard $(addprefix src/,base/*.cc kv/*.cc paxos/*.cc twopc/*.cc forward/*.cc \
                  replica/*.cc admission/*.cc storage/log_*.cc storage/segmented_log.cc \
                  members/*.cc transfer/state_sender.cc transfer/state_fetcher.cc net/address.cc))
MUTANT_TESTS := $(wildcard tests/sim/*.cc tests/sim/history/*.cc tests/sim/mutants/*.cc)
MUTANT_OBJECTS := $(MUTANT_SOURCES:src/%.cc=$(MUTANTS)/obj/%.o) \
                  $(MUTANT_TESTS:%.cc=$(MUTANTS)/obj/%.o)
MUTANT_CXX = $(CXX) -std=c++20 $(CXXFLAGS) -iquote $(MUTANTS)/src -iquote tests -c
$(MUTANTS)/planted: tests/sim/mutants/planted.patch $(wildcard src/*/*.h) $(MUTANT_SOURCES)
	rm -rf $(MUTANTS) && mkdir -p $(MUTANTS) && cp -r src $(MUTANTS)/src
	patch -s -p1 -d $(MUTANTS)/src <$<
	touch $@
$(MUTANTS)/obj/tests/%.o: tests/%.cc $(MUTANTS)/planted
	@mkdir -p $(@D)
	$(call SAY,C++)
	$(MUTANT_CXX) -o $@ $<
$(MUTANTS)/obj/%.o: $(MUTANTS)/planted
	@mkdir -p $(@D)
	$(call SAY,C++)
	$(MUTANT_CXX) -o $@ $(MUTANTS)/src/$*.cc
$(MUTANTS)/sim: $(MUTANT_OBJECTS)
	$(CXX) -o $@ $^ -lfmt -lxxhash -labsl_throw_delegate
mutants: $(MUTANTS)/sim
	bash tests/sim/mutants/run.sh $<
