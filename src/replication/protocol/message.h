#pragma once

#include <memory>
#include <utility>

namespace rkv::protocol {

// How a message travels. Large messages delay those behind them, so an urgent one may overtake
// them.
enum class Urgency { kInOrder, kUrgent };

// A message between replicas. The tag of a request is its kv_phase in kv.x; an answer has a tag of
// its own. Immutable, so that one message can be on its way to many replicas.
class Message {
 public:
  virtual ~Message() = default;
  Message(const Message&) = delete;
  Message& operator=(const Message&) = delete;

  int tag() const { return tag_; }
  Urgency urgency() const { return urgency_; }

 protected:
  explicit Message(int tag, Urgency urgency = Urgency::kInOrder) : tag_(tag), urgency_(urgency) {}

 private:
  const int tag_;
  const Urgency urgency_;
};

using MessagePtr = std::shared_ptr<const Message>;

// A message with the fields of `FieldsType`, which also defines their encoding (base/xdr.h).
template <int kTagOfType, typename FieldsType>
class MessageOf final : public Message, public FieldsType {
 public:
  static constexpr int kTag = kTagOfType;
  using Fields = FieldsType;
  explicit MessageOf(Fields fields, Urgency urgency = Urgency::kInOrder)
      : Message(kTag, urgency), Fields(std::move(fields)) {}
};

// The fields of a message whose tag has been checked.
template <typename MessageType>
const MessageType& as(const Message& message) {
  return static_cast<const MessageType&>(message);
}

// A request and its answer.
template <typename RequestType, typename AnswerType>
struct Exchange {
  using Request = RequestType;
  using Answer = AnswerType;
};
// All exchanges of a protocol.
template <typename... Each>
struct Exchanges {};

}  // namespace rkv::protocol
