// gRPC: the messages of a call are on one stream of HTTP/2, each behind a flag and its size.

#include <google/protobuf/message.h>
#include <nghttp2/nghttp2.h>

#include <algorithm>
#include <array>
#include <cstdint>
#include <optional>
#include <set>
#include <unordered_map>
#include <utility>
#include <vector>

#include "base/bytes.h"
#include "base/parse_number.h"
#include "base/plain_text.h"
#include "etcd/transport/call_window.h"
#include "etcd/transport/reply_queue.h"
#include "etcd/transport/request_parser.h"
#include "etcd/transport/session.h"
#include "etcd/transport/stall_timer.h"

namespace rkv::etcd {
namespace {

constexpr std::size_t kFrameHeadSize = ReplyQueue::kFrameHeadSize;
constexpr std::uint32_t kStreamsMax = 10'000;  // on one connection
constexpr std::size_t kStreamCost = 1024;      // bytes of an open stream, roughly
constexpr std::int32_t kStreamWindow = 4 << 20;
constexpr std::int32_t kConnectionWindow = 16 << 20;
// Go resets a stream for each watch that it cancels, and so for each lock that it waits for.
constexpr std::uint64_t kResetsPerSecondMax = 10'000;

std::string_view view_of(const std::uint8_t* bytes, std::size_t size) {
  return {reinterpret_cast<const char*>(bytes), size};
}

// nghttp2 copies both, and does not change them.
nghttp2_nv header_of(std::string_view name, std::string_view value) {
  const auto bytes = [](std::string_view text) {
    return reinterpret_cast<std::uint8_t*>(const_cast<char*>(text.data()));
  };
  return {bytes(name), bytes(value), name.size(), value.size(), NGHTTP2_NV_FLAG_NONE};
}

// The header grpc-timeout has up to 8 digits and a unit. Nothing if it is wrong, or over a year.
std::optional<Duration> parse_grpc_timeout(std::string_view text) {
  constexpr std::string_view kUnits = "numSMH";
  constexpr std::array<Duration, 6> kLengths = {Duration{1}, microseconds(1), milliseconds(1),
                                                seconds(1),  seconds(60),     seconds(3600)};
  const std::size_t unit = text.empty() ? kUnits.npos : kUnits.find(text.back());
  const std::optional<std::uint32_t> count =
      parse_number<std::uint32_t>(text.substr(0, text.size() - 1));
  if (unit == kUnits.npos || !count) return std::nullopt;
  if (*count > seconds(365 * 24 * 3600).ns / kLengths.at(unit).ns) return std::nullopt;
  return kLengths.at(unit) * *count;
}

bool is_grpc_type(std::string_view content_type) {
  return in_lower_case(content_type.substr(0, content_type.find_first_of("+; \t"))) ==
         "application/grpc";
}

// What the calls of a session share.
struct GrpcLink {
  Session::Environment environment;
  nghttp2_session* http2 = nullptr;
  std::shared_ptr<CallWindow> window = std::make_shared<CallWindow>(environment.wake);
  std::set<std::int32_t> waiting{};   // calls that wait for room in it
  std::size_t bytes = 0;              // of all calls
  std::size_t unread = 0;             // bytes of their replies that are not produced
  std::vector<std::int32_t> roomy{};  // streams that have got room again
};

class GrpcCall final : public Call, public std::enable_shared_from_this<GrpcCall> {
 public:
  GrpcCall(GrpcLink& link, std::int32_t id)
      : link_(&link), id_(id), output_(*link.environment.shared_bytes) {
    origin = link.environment.origin;
    account();
  }

  bool is_open() const override { return link_ != nullptr && !has_ended_; }
  bool has_room() const override { return output_.unsent() < kUnreadMax; }
  std::size_t unread_of_connection() const override { return link_ == nullptr ? 0 : link_->unread; }

  void send_parts(const Message& head, const ReplyParts& parts) override {
    if (!is_open()) return;
    link_->unread -= output_.unsent();
    output_.add(head, parts);
    link_->unread += output_.unsent();
    has_short_reply_ = output_.unsent() <= CallWindow::kShortReplySize;
    account();
    go_on();
  }

  void end(const Error& error) override {
    if (!is_open()) return;
    has_ended_ = true;
    if (on_end) on_end(error.code);
    if (!on_end && error == kTooLarge) link_->environment.service.note_too_large();
    error_text_ = error.text;
    error_ = {error.code, error_text_};
    go_on();
  }

  void take_header(std::string_view name, std::string_view value, TimePoint now) {
    if (name == ":path") method_ = find_grpc_method(value);
    if (name == ":path" && method_ == nullptr) left_out_ = &left_out_at(value);
    if (name == ":method") is_post_ = value == "POST";
    if (name == "content-type") has_grpc_type_ = is_grpc_type(value);
    take_metadata(name, value);
    if (name != "grpc-timeout") return;
    if (const std::optional<Duration> timeout = parse_grpc_timeout(value))
      deadline = now + *timeout;
  }

  void begin() {
    if (!has_grpc_type_ || !is_post_) return end(kNotGrpc);
    if (method_ == nullptr) {
      const LeftOut& left_out = left_out_ == nullptr ? left_out_at({}) : *left_out_;
      link_->environment.service.note_left_out(left_out);
      return end(left_out.error);
    }
    if (method_->is_stream()) stream_ = link_->environment.service.open(*method_, *this);
    account();
  }

  // Both only collect. So a call that is reset within the same read never begins.
  void take_data(std::string_view bytes) {
    if (!wants_input()) return;
    input_ += bytes;
    account();
  }
  void end_input() { has_input_ended_ = true; }

  // Passes on the messages that are complete.
  void use_input() {
    std::size_t used = 0;
    while (wants_input() && input_.size() - used >= kFrameHeadSize) {
      const std::string_view rest = std::string_view(input_).substr(used);
      const std::size_t size = XdrReader(rest.substr(1)).read_uint32();
      if (rest.front() != 0) end(kCompressed);
      if (size > kMessageSizeMax) end(kTooLarge);
      if (!is_open() || rest.size() - kFrameHeadSize < size) break;
      if (stream_ == nullptr && !link_->window->has_room()) return void(link_->waiting.insert(id_));
      take_message(rest.substr(kFrameHeadSize, size));
      used += kFrameHeadSize + size;
    }
    // A short rest must not keep the memory of a long message.
    if (!wants_input()) used = input_.size();
    if (used != 0) input_.substr(used).swap(input_);
    account();
    if (!has_input_ended_ || !wants_input()) return;
    stream_ == nullptr || !input_.empty() ? end(kBadMessage) : stream_->on_input_end();
  }

  // The socket of a client may be idle while its window is closed. The status of the call would
  // wait behind that window too, so the stream is reset. After this code, clients resume their
  // watches.
  void reset_if_stalled(TimePoint now) {
    if (is_reset_ || !stall_timer_.has_stalled(has_ended_ || output_.unsent() > 0, now)) return;
    is_reset_ = true;
    end(kTooLate);
    link_->environment.service.note_stalled(*this);
    nghttp2_submit_rst_stream(link_->http2, NGHTTP2_FLAG_NONE, id_, NGHTTP2_INTERNAL_ERROR);
    link_->environment.wake();
  }

  void tell_room() {
    if (is_open() && stream_ != nullptr) stream_->on_room();
  }
  bool is_stream() const { return stream_ != nullptr; }

  // The stream or the session is closed.
  void detach() {
    link_->bytes -= accounted_;
    link_->unread -= output_.unsent();
    link_->waiting.erase(id_);
    link_ = nullptr;
    stream_.reset();
    output_.clear();
  }

 private:
  bool wants_input() const { return is_open() && method_ != nullptr && !has_run_; }

  void take_message(std::string_view bytes) {
    const std::unique_ptr<Message> request(method_->request.New());
    if (const Error error = parse_binary(bytes, *request); !error.ok()) return end(error);
    if (stream_ != nullptr) return stream_->on_request(*request);
    has_run_ = true;
    link_->window->begin();
    // It counts in the window for as long as the service holds it, also after a reset.
    const auto release = [self = shared_from_this(), window = link_->window](Call* /*call*/) {
      window->end(self->has_short_reply_);
    };
    link_->environment.service.run(*method_, *request, CallPointer(this, release));
  }

  void account() {
    link_->bytes -= accounted_;
    accounted_ = kStreamCost + token.size() + input_.size() + output_.bytes();
    if (stream_ != nullptr) accounted_ += stream_->bytes();
    link_->bytes += accounted_;
  }

  // Other clients than those of gRPC would take 200 for a success.
  std::string_view http_status() const {
    return !has_grpc_type_ ? "415" : is_post_ ? "200" : "405";
  }

  // A call that ends without a message has its status in its only headers.
  void go_on() {
    link_->environment.wake();
    if (std::exchange(has_responded_, true)) {
      if (std::exchange(is_deferred_, false)) nghttp2_session_resume_data(link_->http2, id_);
      return;
    }
    const std::string code = std::to_string(static_cast<int>(error_.code));
    const std::array headers = {
        header_of(":status", http_status()), header_of("content-type", "application/grpc"),
        header_of("grpc-status", code), header_of("grpc-message", error_.text)};
    const nghttp2_data_provider body{{.ptr = this}, read_body};
    nghttp2_submit_response(link_->http2, id_, headers.data(), has_ended_ ? headers.size() : 2,
                            has_ended_ ? nullptr : &body);
  }

  static ssize_t read_body(nghttp2_session*, std::int32_t, std::uint8_t* buffer, std::size_t size,
                           std::uint32_t* flags, nghttp2_data_source* source, void*) {
    auto& call = *static_cast<GrpcCall*>(source->ptr);
    const std::size_t count = call.take_output(reinterpret_cast<char*>(buffer), size);
    if (call.has_ended_ && call.output_.unsent() == 0) {
      *flags |= NGHTTP2_DATA_FLAG_EOF | NGHTTP2_DATA_FLAG_NO_END_STREAM;
      call.send_trailers();
    } else if (count == 0) {
      call.is_deferred_ = true;
      return NGHTTP2_ERR_DEFERRED;
    }
    return static_cast<ssize_t>(count);
  }

  std::size_t take_output(char* buffer, std::size_t size) {
    const bool had_room = has_room();
    const std::size_t count = output_.take(buffer, size);
    link_->unread -= count;
    stall_timer_.on_read();
    account();
    if (!had_room && has_room()) link_->roomy.push_back(id_);
    return count;
  }

  void send_trailers() {
    const std::string code = std::to_string(static_cast<int>(error_.code));
    const std::array headers = {header_of("grpc-status", code),
                                header_of("grpc-message", error_.text)};
    nghttp2_submit_trailer(link_->http2, id_, headers.data(), error_.ok() ? 1 : 2);
  }

  GrpcLink* link_;  // null after detach()
  const std::int32_t id_;
  const Method* method_ = nullptr;
  const LeftOut* left_out_ = nullptr;  // if it has a path, but no method
  std::shared_ptr<Stream> stream_;
  std::string input_;  // received bytes that are not parsed yet
  ReplyQueue output_;
  StallTimer stall_timer_;
  std::size_t accounted_ = 0;  // the bytes that this call has added to GrpcLink::bytes
  std::string error_text_;
  Error error_;
  bool is_post_ = false;
  bool has_grpc_type_ = false;
  bool has_input_ended_ = false;
  bool has_short_reply_ = false;
  bool has_run_ = false;  // it is no stream, and has had its message
  bool has_responded_ = false;
  bool is_deferred_ = false;  // nghttp2 waits for more of the body
  bool has_ended_ = false;
  bool is_reset_ = false;
};

class GrpcSession final : public Session {
 public:
  explicit GrpcSession(Environment environment) : link_{std::move(environment)} {
    nghttp2_session_callbacks* callbacks = nullptr;
    nghttp2_option* options = nullptr;
    RKV_CHECK(nghttp2_session_callbacks_new(&callbacks) == 0 && nghttp2_option_new(&options) == 0,
              "there is memory for a session");
    set_callbacks(callbacks);
    // Some Go clients send an :authority that HTTP forbids.
    nghttp2_option_set_no_http_messaging(options, 1);
    nghttp2_option_set_no_closed_streams(options, 1);
    nghttp2_option_set_stream_reset_rate_limit(options, kResetsPerSecondMax, kResetsPerSecondMax);
    const int failure = nghttp2_session_server_new2(&link_.http2, callbacks, this, options);
    RKV_CHECK(failure == 0, "there is memory for a session");
    nghttp2_option_del(options);
    nghttp2_session_callbacks_del(callbacks);
    const std::array<nghttp2_settings_entry, 2> settings = {
        {{NGHTTP2_SETTINGS_MAX_CONCURRENT_STREAMS, kStreamsMax},
         {NGHTTP2_SETTINGS_INITIAL_WINDOW_SIZE, kStreamWindow}}};
    nghttp2_submit_settings(link_.http2, NGHTTP2_FLAG_NONE, settings.data(), settings.size());
    nghttp2_session_set_local_window_size(link_.http2, NGHTTP2_FLAG_NONE, 0, kConnectionWindow);
  }
  ~GrpcSession() override {
    link_.window->detach();
    for (const auto& [id, call] : calls_) call->detach();
    nghttp2_session_del(link_.http2);
  }
  GrpcSession(const GrpcSession&) = delete;
  GrpcSession& operator=(const GrpcSession&) = delete;

  void take(std::string_view bytes, TimePoint now) override {
    now_ = now;
    const auto* const data = reinterpret_cast<const std::uint8_t*>(bytes.data());
    is_broken_ = is_broken_ || nghttp2_session_mem_recv(link_.http2, data, bytes.size()) < 0;
    use_waiting_input();
    for (const std::int32_t id : std::exchange(fed_, {})) {
      if (GrpcCall* const call = find(this, id)) call->use_input();
    }
  }

  void produce(std::string& output, std::size_t size_max) override {
    use_waiting_input();
    while (!is_broken_ && output.size() < size_max) {
      const std::uint8_t* data = nullptr;
      const ssize_t size = nghttp2_session_mem_send(link_.http2, &data);
      is_broken_ = size < 0;
      if (size <= 0) break;
      output += view_of(data, static_cast<std::size_t>(size));
    }
    for (const std::int32_t id : std::exchange(link_.roomy, {})) {
      if (GrpcCall* const call = find(this, id)) call->tell_room();
    }
  }

  bool is_over() const override {
    return is_broken_ || (nghttp2_session_want_read(link_.http2) == 0 &&
                          nghttp2_session_want_write(link_.http2) == 0);
  }
  std::size_t bytes() const override { return link_.bytes; }

  void end_late_calls(TimePoint now) override {
    for (const auto& [id, call] : calls_) {
      if (call->deadline <= now) call->end(kTooLate);
      call->reset_if_stalled(now);
    }
  }

  void stop() override {
    nghttp2_submit_goaway(link_.http2, NGHTTP2_FLAG_NONE,
                          nghttp2_session_get_last_proc_stream_id(link_.http2), NGHTTP2_NO_ERROR,
                          nullptr, 0);
    for (const auto& [id, call] : calls_) {
      if (call->is_stream()) call->end(kStopping);
    }
  }

 private:
  void use_waiting_input() {
    while (!link_.waiting.empty() && link_.window->has_room()) {
      calls_.at(link_.waiting.extract(link_.waiting.begin()).value())->use_input();
    }
  }

  static GrpcSession& of(void* self) { return *static_cast<GrpcSession*>(self); }
  static GrpcCall* find(void* self, std::int32_t id) {
    const auto found = of(self).calls_.find(id);
    return found == of(self).calls_.end() ? nullptr : found->second.get();
  }
  static bool begins_call(const nghttp2_frame& frame) {
    return frame.hd.type == NGHTTP2_HEADERS && frame.headers.cat == NGHTTP2_HCAT_REQUEST;
  }
  static bool ends_side(const nghttp2_frame& frame) {
    return (frame.hd.type == NGHTTP2_HEADERS || frame.hd.type == NGHTTP2_DATA) &&
           (frame.hd.flags & NGHTTP2_FLAG_END_STREAM) != 0;
  }

  static void set_callbacks(nghttp2_session_callbacks* callbacks) {
    nghttp2_session_callbacks_set_on_begin_headers_callback(callbacks, on_begin_headers);
    nghttp2_session_callbacks_set_on_header_callback(callbacks, on_header);
    nghttp2_session_callbacks_set_on_data_chunk_recv_callback(callbacks, on_data);
    nghttp2_session_callbacks_set_on_frame_recv_callback(callbacks, on_received);
    nghttp2_session_callbacks_set_on_frame_send_callback(callbacks, on_sent);
    nghttp2_session_callbacks_set_on_stream_close_callback(callbacks, on_close);
  }

  static int on_begin_headers(nghttp2_session*, const nghttp2_frame* frame, void* self) {
    if (!begins_call(*frame)) return 0;
    const std::int32_t id = frame->hd.stream_id;
    of(self).calls_.emplace(id, std::make_shared<GrpcCall>(of(self).link_, id));
    return 0;
  }
  static int on_header(nghttp2_session*, const nghttp2_frame* frame, const std::uint8_t* name,
                       std::size_t name_size, const std::uint8_t* value, std::size_t value_size,
                       std::uint8_t, void* self) {
    GrpcCall* const call = begins_call(*frame) ? find(self, frame->hd.stream_id) : nullptr;
    if (call == nullptr) return 0;
    call->take_header(view_of(name, name_size), view_of(value, value_size), of(self).now_);
    return 0;
  }
  static int on_data(nghttp2_session*, std::uint8_t, std::int32_t id, const std::uint8_t* data,
                     std::size_t size, void* self) {
    if (GrpcCall* const call = find(self, id)) call->take_data(view_of(data, size));
    return 0;
  }
  static int on_received(nghttp2_session*, const nghttp2_frame* frame, void* self) {
    GrpcCall* const call = find(self, frame->hd.stream_id);
    if (call == nullptr) return 0;
    if (begins_call(*frame)) call->begin();
    if (ends_side(*frame)) call->end_input();
    if (ends_side(*frame) || frame->hd.type == NGHTTP2_DATA) {
      of(self).fed_.push_back(frame->hd.stream_id);
    }
    return 0;
  }
  // A client that still sends is told that the call is over (RFC 9113, section 8.1).
  static int on_sent(nghttp2_session* http2, const nghttp2_frame* frame, void*) {
    const std::int32_t id = frame->hd.stream_id;
    if (ends_side(*frame) && nghttp2_session_get_stream_remote_close(http2, id) == 0) {
      nghttp2_submit_rst_stream(http2, NGHTTP2_FLAG_NONE, id, NGHTTP2_NO_ERROR);
    }
    return 0;
  }
  static int on_close(nghttp2_session*, std::int32_t id, std::uint32_t, void* self) {
    if (const auto closed = of(self).calls_.extract(id)) closed.mapped()->detach();
    return 0;
  }

  GrpcLink link_;
  std::unordered_map<std::int32_t, std::shared_ptr<GrpcCall>> calls_;
  std::vector<std::int32_t> fed_;  // calls that have got input in this read
  TimePoint now_;
  bool is_broken_ = false;
};

}  // namespace

std::unique_ptr<Session> make_grpc_session(Session::Environment environment) {
  return std::make_unique<GrpcSession>(std::move(environment));
}

}  // namespace rkv::etcd
