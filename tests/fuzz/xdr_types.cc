// The routines that rpcgen makes of kv.x, every one of them: what decodes can be encoded, and that
// encoding decodes to the same; nothing is read behind the end; memory stays within what kv.x
// allows for; and freeing frees all.
//
// Input: two bytes that name the type, then its encoding. One program for all types, not one for
// each: a type takes some microseconds, so that what counts is how few processes there are to start
// and corpora to load. The name is a place on a ring of hashes, so that a type that is added to
// kv.x takes over some inputs of one other type and leaves all the rest.

#include <kv.h>

#include <iterator>
#include <map>
#include <string>
#include <string_view>

#include "fuzz.h"
#include "heap.h"
#include "rpc/xdr_stream.h"

namespace rkv::fuzz {
namespace {

struct Type {
  xdrproc_t routine = nullptr;
  std::size_t size = 0;
};

std::map<std::uint16_t, Type> make_types() {
  std::map<std::uint16_t, Type> types;
  const auto add = [&types](std::string_view name, Type type) {
    // The later of two types with the same hash takes the next free place.
    std::uint16_t place = place_of(name);
    while (!types.emplace(place, type).second) ++place;
  };
#define KV_TYPE(name) add(#name, {rpc::untyped(xdr_##name), sizeof(name)});
#include <kv_types.inc>
#undef KV_TYPE
  return types;
}

const Type& type_at(std::uint16_t place) {
  static const std::map<std::uint16_t, Type> kTypes = make_types();
  const auto found = kTypes.lower_bound(place);
  return found == kTypes.end() ? kTypes.begin()->second : found->second;
}

// A decoded value of any type of kv.x.
class Value {
 public:
  explicit Value(const Type& type) : type_(type), memory_(new char[type.size]()) {}
  ~Value() { xdr_free(type_.routine, memory_.get()); }
  Value(const Value&) = delete;
  Value& operator=(const Value&) = delete;

  // How much was read; nothing is left behind the end of `bytes` to be read.
  bool decode(std::string_view bytes, std::size_t* size) {
    XDR xdr;
    xdrmem_create(&xdr, const_cast<char*>(bytes.data()), static_cast<u_int>(bytes.size()),
                  XDR_DECODE);
    const bool ok = type_.routine(&xdr, memory_.get()) != FALSE;
    *size = XDR_GETPOS(&xdr);
    return ok;
  }
  std::string encode(std::size_t size_max) {
    std::string bytes(size_max, '\0');
    XDR xdr;
    xdrmem_create(&xdr, bytes.data(), static_cast<u_int>(size_max), XDR_ENCODE);
    RKV_CHECK(type_.routine(&xdr, memory_.get()) != FALSE, "what was decoded can be encoded");
    bytes.resize(XDR_GETPOS(&xdr));
    return bytes;
  }
  void* get() { return memory_.get(); }

 private:
  const Type& type_;
  const std::unique_ptr<char[]> memory_;
};

// A decoder allocates an opaque or an array when it has read how long it is: at most the largest
// opaque, the arrays of STATUS, of a batch, of a page, of a transaction or of the files of a state,
// and what the bytes of the input became before.
constexpr std::size_t kAnnouncedMax =
    KV_COMMAND_MAX + KV_BATCH_MAX * sizeof(kv_command) + KV_COUNTERS_MAX * sizeof(kv_counter) +
    KV_REPLICAS_MAX * (sizeof(kv_peer) + sizeof(kv_replica)) +
    KV_STATE_FILES_MAX * sizeof(kv_state_file) + KV_ENTRIES_MAX * sizeof(kv_event) +
    KV_COMPARES_MAX * sizeof(kv_compare) +
    2 * KV_STEPS_MAX * (sizeof(kv_step) + sizeof(kv_step_result)) + 4096;
constexpr std::size_t kXdrMemoryFactor = 8;

// kv_state_changes only describes a format: rkvd reads it with kv::StateChanges::decode().
std::size_t announced_max(const Type& type) {
  if (type.routine != rpc::untyped(xdr_kv_state_changes)) return kAnnouncedMax;
  return kAnnouncedMax + KV_CHANGES_MAX * (sizeof(kv_key_change) + sizeof(kv_reply_change));
}

void run_xdr_types(std::string_view input) {
  Taker taker(input);
  const std::uint16_t place = taker.take_uint16();
  const Type& type = type_at(place);
  // At an odd place not aligned to a word, as it comes; else aligned.
  const ExactCopy encoded(taker.rest(), place % 2 == 0 ? 0 : 2);
  const std::size_t before = heap_in_use();
  std::size_t size = 0;
  {
    Value value(type);
    const bool ok = value.decode(encoded.view(), &size);
    RKV_CHECK(heap_in_use() <= before + announced_max(type) + kXdrMemoryFactor * input.size(),
              "memory is bounded by the input and the limits of kv.x");
    if (ok) {
      RKV_CHECK(size <= encoded.view().size(), "a value ends within its bytes");
      const std::string first = value.encode(size);
      const ExactCopy copy(first);
      Value again(type);
      std::size_t size_again = 0;
      RKV_CHECK(again.decode(copy.view(), &size_again), "what was encoded decodes");
      RKV_CHECK(size_again == first.size(), "and nothing of it is left");
      RKV_CHECK(again.encode(size_again) == first, "every value has one encoding");
    }
    // All or nothing, as src/rpc decodes results.
    Value whole(type);
    const bool is_whole = rpc::decode_all(encoded.view(), type.routine, whole.get());
    RKV_CHECK(is_whole == (ok && size == encoded.view().size()), "decode_all() takes whole values");
  }
  if (is_heap_count_exact()) RKV_CHECK(heap_in_use() == before, "freeing frees all");
}

}  // namespace
}  // namespace rkv::fuzz

RKV_FUZZ_TARGET(xdr_types, rkv::fuzz::run_xdr_types)
