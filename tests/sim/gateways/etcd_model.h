#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "model/kv/entry.h"
#include "sim/gateways/world.h"

namespace rkv::sim::gateways {

// A sequential model of etcd's service KV, with the differences of docs/etcd.txt. It shares no code
// with the gateway. All of it is pure.

using Keys = std::map<std::string, kv::Entry>;

// The state of a cluster after one revision.
struct Revision {
  std::shared_ptr<const Keys> keys = std::make_shared<Keys>();
  std::map<std::int64_t, std::int64_t> lease_ttls_s;
  std::int64_t compacted = 0;
  std::vector<pb::Event> events;  // that have led to it, each with prev_kv
};
using Revisions = std::deque<Revision>;  // from revision 0 on

struct ModelCall {
  const pb::TxnRequest& request;
  std::int64_t before = 0;         // the revision that it finds
  std::int64_t compacted = 0;      // reads below it are refused
  pb::ResponseHeader header = {};  // for its responses
};
struct ModelResult {
  std::vector<Error> errors;  // not empty: etcd gives one of them, and the rest is void
  pb::TxnResponse response;
  Keys keys;
  std::vector<std::string> changed = {};  // the keys of its events, in their order
  bool writes = false;                    // a put or a delete has run, perhaps without a change
};
ModelResult run_model(const Revisions& revisions, const ModelCall& call);

bool is_in_range(const std::string& key, const std::string& first, const std::string& range_end);
pb::KeyValue key_value_of(const std::string& key, const kv::Entry& entry);
// The holder of a lock or the leader of an election. Its key is empty if there is none.
pb::KeyValue holder_of(const Keys& keys, const std::string& name);

inline bool are_equal(const google::protobuf::Message& one,
                      const google::protobuf::Message& other) {
  return one.SerializeAsString() == other.SerializeAsString();
}

}  // namespace rkv::sim::gateways
