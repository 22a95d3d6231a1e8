#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>

#include "base/ids.h"

namespace rkv::env {

// How a message to another replica ended without an answer.
enum class SendFailure {
  kNotDelivered,  // it did not arrive, or was refused there: it had no effect
  kUnknown,       // it may have arrived, or may still arrive
};

// Names a message at its sender and at its recipient, for traces: the xid of its call.
using MessageId = std::uint32_t;

// Carries messages of a protocol to the other replicas, and returns their answers.
template <typename Message>
class Transport {
 public:
  virtual ~Transport() = default;

  // Exactly one of the two runs, on the caller's thread, in a later turn.
  struct Done {
    std::function<void(std::shared_ptr<const Message> answer)> answered;
    std::function<void(SendFailure failure, const std::string& reason)> failed;
  };
  // Sends a message that expects an answer. While none fails, messages to one replica arrive in the
  // order of sending, except that urgent ones may overtake others. The network may lose any
  // message. None arrives twice: connections are TCP, and no call is sent again.
  virtual void send(ReplicaId to, std::shared_ptr<const Message> message, Done done) = 0;
  // The id of the message that send() has got last.
  virtual MessageId last_id() const { return 0; }
};

}  // namespace rkv::env
