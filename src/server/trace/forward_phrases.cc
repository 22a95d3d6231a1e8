// The vocabulary of forward.

#include "replication/forward/forward_messages.h"
#include "server/trace/phrase.h"

namespace rkv::trace {
namespace {

Phrases of_writes(const protocol::Message& request) {
  Phrases phrases;
  for (const SharedBytes& command : protocol::as<forward::Writes>(request).commands) {
    phrases.push_back({.name = "forward", .command = command});
  }
  return phrases;
}

Phrases of_written(const protocol::Message& request, const protocol::Message& /*answer*/) {
  return acknowledge(of_writes(request));
}

}  // namespace

const Vocabulary kForwardVocabulary = {of_writes, of_written, nullptr};

}  // namespace rkv::trace
