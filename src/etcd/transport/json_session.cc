// etcd's API as JSON over HTTP/1.1: one call at a time. The body of a stream has all its requests,
// one object after another, and the response has a line for each reply.

#include <etcd.pb.h>
#include <fmt/format.h>
#include <google/protobuf/message.h>
#include <google/protobuf/util/json_util.h>

#include <algorithm>
#include <memory>
#include <optional>
#include <utility>

#include "etcd/transport/request_parser.h"
#include "etcd/transport/session.h"
#include "os/http/http1.h"

namespace rkv::etcd {
namespace {

constexpr std::string_view kJsonType = "application/json";
constexpr std::string_view kMetadataPrefix = "grpc-metadata-";  // of a header
constexpr std::size_t kBodySizeMax = 2 * kMessageSizeMax;       // bytes are in base64

// protobuf prints messages up to a depth of 64. Each Txn within another one takes two levels of the
// reply, and the pairs of its ranges three more.
constexpr int kNestedTxnsMax = 30;

// The parser bounds the recursion.
int count_nested(const pb::TxnRequest& txn) {
  int depth = 0;
  for (const auto* const steps : {&txn.success(), &txn.failure()}) {
    for (const pb::RequestOp& step : *steps) {
      if (step.has_request_txn()) depth = std::max(depth, 1 + count_nested(step.request_txn()));
    }
  }
  return depth;
}

bool is_too_deep(const Method& method, const Message& request) {
  return method.id == Method::Id::kTxn &&
         count_nested(static_cast<const pb::TxnRequest&>(request)) > kNestedTxnsMax;
}

// Nothing if protobuf cannot print it.
std::optional<std::string> json_of(const Message& message, const ReplyParts& parts) {
  if (!parts.empty()) {
    const std::unique_ptr<Message> whole(message.New());
    whole->CopyFrom(message);
    for (const auto& part : parts) {
      if (!whole->MergeFromString(part->bytes)) return std::nullopt;
    }
    return json_of(*whole, {});
  }
  google::protobuf::util::JsonPrintOptions options;
  options.preserve_proto_field_names = true;
  std::string json;
  if (!google::protobuf::util::MessageToJsonString(message, &json, options).ok()) return {};
  return json;
}

// The checks of haproxy send OPTIONS, by default for the path /. Others send HEAD.
const Method* method_of(const http::Request& request) {
  const Method* const method = find_http_method(request.path);
  const bool is_page = method != nullptr && method->grpc_name.empty();
  if (request.method == "OPTIONS") return is_page ? method : find_http_method("/livez");
  const bool fits =
      is_page ? request.method == "GET" || request.method == "HEAD" : request.method == "POST";
  return fits ? method : nullptr;
}

// The exchange of one request and its response.
class JsonCall final : public Call {
 public:
  JsonCall(Session::Environment& environment, bool keeps_alive)
      : environment_(&environment), keeps_alive_(keeps_alive) {
    is_json = true;
    origin = environment.origin;
  }

  bool is_open() const override { return environment_ != nullptr && !has_ended_; }
  bool has_room() const override { return output.size() < kUnreadMax; }
  std::size_t unread_of_connection() const override { return output.size(); }

  void send_parts(const Message& head, const ReplyParts& parts) override {
    if (!is_open()) return;
    const std::optional<std::string> json = json_of(head, parts);
    if (!json) return end(kUnprintable);
    if (!has_many_replies) return respond(Code::kOk, *json);
    if (!std::exchange(has_responded_, true)) {
      output += http::response_head(http_status_of(Code::kOk), kJsonType, {}, keeps_alive_);
    }
    add_chunk(fmt::format("{{\"result\":{}}}\n", *json));
  }

  void end(const Error& error) override {
    if (!is_open()) return;
    has_ended_ = true;
    if (on_end) on_end(error.code);
    const int code = static_cast<int>(error.code);
    if (!has_responded_) {
      const std::string body =
          fmt::format(R"({{"error":"{0}","message":"{0}","code":{1}}})", error.text, code);
      return respond(error.code, error.ok() ? "" : is_health ? R"({"health":"false"})" : body);
    }
    if (!error.ok() && has_many_replies) {
      const int status = http_status_of(error.code);
      add_chunk(fmt::format(
          R"({{"error":{{"grpc_code":{},"http_code":{},"message":"{}","http_status":"{}"}}}}{})",
          code, status, error.text, http::name_of_status(status), '\n'));
    }
    if (has_many_replies) add_chunk("");
  }

  void answer_text(std::string_view type, std::string_view text) override {
    if (is_open()) respond(Code::kOk, text, type);
    end({});
  }

  void detach() {
    environment_ = nullptr;
    stream.reset();
    std::string().swap(output);
  }
  bool keeps_alive() const { return keeps_alive_; }

  bool has_many_replies = false;
  bool is_health = false;
  bool wants_body = true;
  std::shared_ptr<Stream> stream;
  std::string output;

 private:
  void respond(Code code, std::string_view body, std::string_view type = kJsonType) {
    has_responded_ = true;
    output += http::response_head(http_status_of(code), type, body.size(), keeps_alive_);
    if (wants_body) output += body;
    environment_->wake();
  }
  void add_chunk(std::string_view bytes) {
    output += keeps_alive_ ? http::chunk_of(bytes) : std::string(bytes);
    environment_->wake();
  }

  Session::Environment* environment_;  // null after detach()
  const bool keeps_alive_;
  bool has_responded_ = false;
  bool has_ended_ = false;
};

class JsonSession final : public Session {
 public:
  explicit JsonSession(Environment environment) : environment_(std::move(environment)) {}
  ~JsonSession() override {
    if (call_ != nullptr) call_->detach();
  }
  JsonSession(const JsonSession&) = delete;
  JsonSession& operator=(const JsonSession&) = delete;

  void take(std::string_view bytes, TimePoint /*now*/) override {
    if (!is_closing_) reader_.take(bytes);
    // So much cannot be one request behind the present one.
    if (reader_.bytes() > 2 * kBodySizeMax) is_closing_ = true;
    begin_next();
  }

  void produce(std::string& output, std::size_t size_max) override {
    if (reader_.wants_continue()) output += http::kContinue;
    if (call_ == nullptr || output.size() >= size_max) return;
    const bool had_room = call_->has_room();
    output = output.empty() ? std::move(call_->output) : std::move(output) + call_->output;
    std::string().swap(call_->output);
    if (call_->is_open()) {
      if (!had_room && call_->stream != nullptr) call_->stream->on_room();
      return;
    }
    is_closing_ |= !call_->keeps_alive();
    std::exchange(call_, nullptr)->detach();
    begin_next();
  }

  bool is_over() const override { return is_closing_ && call_ == nullptr; }
  std::size_t bytes() const override {
    if (call_ == nullptr) return reader_.bytes();
    return reader_.bytes() + call_->output.size() +
           (call_->stream == nullptr ? 0 : call_->stream->bytes());
  }

  // JSON has no deadlines.
  void end_late_calls(TimePoint /*now*/) override {}
  void stop() override {
    is_closing_ = true;
    if (call_ != nullptr && call_->stream != nullptr) call_->end(kStopping);
  }

 private:
  void begin_next() {
    if (call_ != nullptr || is_closing_) return;
    const Result<std::optional<http::Request>> next = reader_.next();
    if (!next.ok()) {
      call_ = std::make_shared<JsonCall>(environment_, false);
      if (reader_.refusal() == http::Refusal::kUnknownEncoding) return call_->end(kBadEncoding);
      return refuse(reader_.refusal() == http::Refusal::kTooLong ? kTooLarge : kBadHttp);
    }
    if (const std::optional<http::Request>& request = next.value()) {
      begin(*request);
    } else if (reader_.bytes() != 0) {
      environment_.wake();  // its client may wait for kContinue
    }
  }

  void refuse(const Error& error) {
    if (error == kTooLarge) environment_.service.note_too_large();
    call_->end(error);
  }

  // Probes and metrics tell a page nothing, and their callers may have any name for the server.
  Error check_page(const http::Request& request, const Method* method) const {
    const http::Guard* const guard = environment_.guard;
    const bool is_open =
        method != nullptr && (method->is_probe() || method->id == Method::Id::kMetrics);
    if (guard == nullptr || is_open) return {};
    const Status origin = guard->check_origin(request);
    const Status status = origin.ok() ? guard->check_host(call_->origin->address, request) : origin;
    if (status.ok()) return {};
    environment_.service.note_foreign_page(*call_, status.reason());
    return origin.ok() ? kForeignHost : kForeignOrigin;
  }

  void begin(const http::Request& request) {
    call_ =
        std::make_shared<JsonCall>(environment_, request.keeps_alive && request.method != "HEAD");
    call_->wants_body = request.method != "HEAD";
    const Method* const method = method_of(request);
    if (const Error error = check_page(request, method); !error.ok()) return call_->end(error);
    if (method == nullptr) {
      const LeftOut& left_out =
          left_out_at(find_http_method(request.path) == nullptr ? request.path : "");
      environment_.service.note_left_out(left_out);
      return call_->end(left_out.error);
    }
    for (const auto& [name, value] : request.headers) {
      if (name == "authorization") call_->take_metadata(name, value);
      if (name.starts_with(kMetadataPrefix))
        call_->take_metadata(name.substr(kMetadataPrefix.size()), value);
    }
    call_->is_serializable = ('&' + request.query + '&').contains("&serializable=true&");
    call_->is_health = method->id == Method::Id::kHealth;
    call_->has_many_replies = method->has_many_replies();
    if (method->is_stream()) call_->stream = environment_.service.open(*method, *call_);
    take_body(*method,
              JsonParser(request.body).is_at_end() ? std::string_view("{}") : request.body);
  }

  void take_body(const Method& method, std::string_view body) {
    for (JsonParser parser(body); call_->is_open() && !parser.is_at_end();) {
      const std::unique_ptr<Message> request(method.request.New());
      if (const Error error = parser.next(*request); !error.ok()) return refuse(error);
      if (!method.is_stream() && !parser.is_at_end()) return call_->end(kTwoObjects);
      if (is_too_deep(method, *request)) return call_->end(kTooDeep);
      if (!method.is_stream()) return environment_.service.run(method, *request, call_);
      call_->stream->on_request(*request);
    }
    if (call_->is_open()) call_->stream->on_input_end();
  }

  Environment environment_;
  http::RequestReader reader_{kBodySizeMax};
  std::shared_ptr<JsonCall> call_;  // null between two calls
  bool is_closing_ = false;         // no further call begins
};

}  // namespace

std::unique_ptr<Session> make_json_session(Session::Environment environment) {
  return std::make_unique<JsonSession>(std::move(environment));
}

}  // namespace rkv::etcd
