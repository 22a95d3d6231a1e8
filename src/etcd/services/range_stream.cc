#include "etcd/services/range_stream.h"

#include <cstdint>
#include <utility>

#include "base/env/timer.h"
#include "etcd/proto/ranges.h"

namespace rkv::etcd {
namespace {

class RangeStream final : public ServerStream {
 public:
  RangeStream(StreamParts parts, RangeReader& ranges, PageTurns& turns)
      : ServerStream(std::move(parts)), ranges_(ranges), turns_(turns) {}
  ~RangeStream() override { turns_.withdraw(ticket_); }
  RangeStream(const RangeStream&) = delete;
  RangeStream& operator=(const RangeStream&) = delete;

  void on_room() override {
    if (std::exchange(waits_for_room_, false)) ask_for_turn();
  }

 private:
  void begin(const Message& request) override {
    rest_ = static_cast<const pb::RangeRequest&>(request);
    const Error error = check_streamed_range(rest_);
    error.ok() ? ask_for_turn() : call().end(error);
  }

  // A client lists again after "compacted".
  void on_new_cluster() override { call().end(sent_keys_ == 0 ? kNewCluster : kCompacted); }

  void ask_for_turn() {
    ticket_ = turns_.ask([this] {
      if (!is_active()) return false;
      if (is_crowded()) {
        pause_.start(kRetryPause, [this] { ask_for_turn(); });
        return false;
      }
      read_page();
      return true;
    });
  }

  void read_page() {
    const auto on_answer = while_open([this](const Error& error, pb::RangeResponse& page) {
      error.ok() ? send(page) : call().end(error);
    });
    ranges_.read_beginning(std::make_shared<UnaryCall>(upstream(), memory()), rest_,
                           [&turns = turns_, on_answer](const Error& error, auto& page) {
                             turns.end_read();
                             on_answer(error, page);
                           });
  }

  void send(pb::RangeResponse& page) {
    if (sent_keys_ == 0) header_ = page.header();
    pb::RangeStreamResponse message;
    pb::RangeResponse& part = *message.mutable_range_response();
    part.mutable_kvs()->Swap(page.mutable_kvs());
    if (!page.more() || part.kvs_size() == rest_.limit()) {
      *part.mutable_header() = header_;
      part.set_more(page.more());
      part.set_count(sent_keys_ + page.count());
      return call().answer(message);
    }
    call().send(message);
    skip(part);
    waits_for_room_ = true;
    if (call().has_room()) on_room();
  }

  void skip(const pb::RangeResponse& sent) {
    sent_keys_ += sent.kvs_size();
    if (rest_.range_end().empty()) rest_.set_range_end(rest_.key() + '\0');
    rest_.set_key(sent.kvs().rbegin()->key() + '\0');
    if (rest_.limit() > 0) rest_.set_limit(rest_.limit() - sent.kvs_size());
    if (rest_.revision() <= 0) rest_.set_revision(header_.revision());
    rest_.set_serializable(true);  // the first page has given the header
  }

  RangeReader& ranges_;
  PageTurns& turns_;
  PageTurns::Ticket ticket_ = 0;
  pb::RangeRequest rest_;  // for the keys that are not sent yet
  pb::ResponseHeader header_;
  std::int64_t sent_keys_ = 0;
  bool waits_for_room_ = false;
  env::Timer pause_{upstream().timers()};
};

}  // namespace

std::shared_ptr<Stream> open_range_stream(StreamParts parts, RangeReader& ranges,
                                          PageTurns& turns) {
  return std::make_shared<RangeStream>(std::move(parts), ranges, turns);
}

}  // namespace rkv::etcd
