#include "os/http/http1.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstdint>

// Beast's assertions are off, because a client could abort the process with one. Boost 1.74 wrongly
// asserts that five bytes of the last chunk have arrived.
#define BOOST_DISABLE_ASSERTS
#include <boost/beast/http/basic_parser.hpp>
#include <boost/beast/http/status.hpp>
#undef BOOST_DISABLE_ASSERTS

#include "base/plain_text.h"

namespace rkv::http {
namespace {

namespace beast = boost::beast;

constexpr int kHttp11 = 11;

std::string text_of(beast::string_view view) { return {view.data(), view.size()}; }

// A target may have the absolute form, http://host/path (RFC 9112, section 3.2.2).
std::string path_of_target(std::string target) {
  target.resize(std::min(target.find('?'), target.size()));
  const std::size_t colon = target.find("://");
  const std::string scheme = colon == target.npos ? "" : in_lower_case(target.substr(0, colon));
  if (scheme != "http" && scheme != "https") return target;
  const std::size_t path = target.find_first_of("/#", colon + 3);
  return path == target.npos ? "/" : target.substr(path);
}

}  // namespace

struct RequestReader::Parser final : beast::http::basic_parser<true> {
  using Error = beast::error_code;
  using View = beast::string_view;

  void on_request_impl(beast::http::verb, View method, View target, int version, Error&) override {
    request.method = text_of(method);
    request.path = path_of_target(text_of(target));
    if (const std::size_t mark = target.find('?'); mark != View::npos) {
      request.query = text_of(target.substr(mark + 1));
    }
    head_bytes += method.size() + target.size();
    is_http11 = version == kHttp11;
  }
  void on_field_impl(beast::http::field field, View name, View value, Error& error) override {
    // The fields of a trailer have no limit of their own.
    if (is_header_done()) return;
    awaits_continue |= is_http11 && field == beast::http::field::expect;
    request.headers.emplace_back(in_lower_case(text_of(name)), text_of(value));
    head_bytes += sizeof request.headers.back() + name.size() + value.size();
    if (request.headers.size() > kHeadersMax) error = beast::http::error::header_limit;
    has_length |= field == beast::http::field::content_length;
    if (field != beast::http::field::transfer_encoding) return;
    // Beast would take the body of another encoding for the next request. HTTP/1.0 has none.
    if (!is_http11 || in_lower_case(text_of(value)) != "chunked") {
      error = beast::http::error::bad_transfer_encoding;
    }
  }
  std::size_t on_body_impl(View bytes, Error&) override {
    request.body.append(bytes.data(), bytes.size());
    return bytes.size();
  }
  std::size_t on_chunk_body_impl(std::uint64_t, View bytes, Error& error) override {
    return on_body_impl(bytes, error);
  }
  // Only newer versions of Beast have this function, so it cannot say `override`.
  void on_trailer_field_impl(beast::http::field, View, View, Error&) {}
  void on_response_impl(int, View, int, Error&) override {}
  void on_header_impl(Error&) override {}
  void on_body_init_impl(const boost::optional<std::uint64_t>&, Error&) override {}
  void on_chunk_header_impl(std::uint64_t, View, Error&) override {}
  void on_finish_impl(Error&) override {}

  Request request;
  std::size_t head_bytes = 0;  // in memory
  bool has_length = false;
  bool is_http11 = false;
  bool awaits_continue = false;
};

RequestReader::RequestReader(std::size_t body_size_max) : body_size_max_(body_size_max) {}
RequestReader::~RequestReader() = default;

Result<std::optional<Request>> RequestReader::next() {
  if (input_.empty()) return std::optional<Request>();
  if (parser_ == nullptr) {
    parser_ = std::make_unique<Parser>();
    parser_->header_limit(kHeadSizeMax);
    parser_->body_limit(body_size_max_);
  }
  beast::error_code error;
  while (!error && !parser_->is_done() && used_ < input_.size()) {
    used_ += parser_->put(boost::asio::const_buffer(&input_[used_], input_.size() - used_), error);
  }
  // To move the rest after each of many short requests would take quadratic time.
  if (used_ > input_.size() / 2) input_.substr(std::exchange(used_, 0)).swap(input_);
  const bool needs_more = error == beast::http::error::need_more;
  const bool is_too_long = error == beast::http::error::body_limit ||
                           error == beast::http::error::header_limit ||
                           (needs_more && input_.size() - used_ > kHeadSizeMax);
  if (is_too_long) return refuse(Refusal::kTooLong, "the request is too long");
  if (error == beast::http::error::bad_transfer_encoding && parser_->is_http11 &&
      !parser_->has_length) {
    return refuse(Refusal::kUnknownEncoding, "the only Transfer-Encoding here is chunked");
  }
  if (error && !needs_more) {
    return refuse(Refusal::kMalformed, "this is not HTTP: " + error.message());
  }
  if (!parser_->is_done()) return std::optional<Request>();
  const std::unique_ptr<Parser> done = std::move(parser_);
  done->request.keeps_alive = done->is_http11 && done->keep_alive();
  return std::optional(std::move(done->request));
}

Status RequestReader::refuse(Refusal refusal, std::string reason) {
  refusal_ = refusal;
  return Status::invalid(std::move(reason));
}

bool RequestReader::wants_continue() {
  return parser_ != nullptr && parser_->is_header_done() &&
         std::exchange(parser_->awaits_continue, false);
}

std::size_t RequestReader::bytes() const {
  return input_.size() +
         (parser_ == nullptr ? 0 : parser_->head_bytes + parser_->request.body.size());
}

std::string response_head(int status, std::string_view content_type,
                          std::optional<std::size_t> size, bool keeps_alive,
                          std::string_view more) {
  std::string head = fmt::format("HTTP/1.1 {} {}\r\nContent-Type: {}\r\n", status,
                                 name_of_status(status), content_type);
  if (size) head += fmt::format("Content-Length: {}\r\n", *size);
  if (!size && keeps_alive) head += "Transfer-Encoding: chunked\r\n";
  if (!keeps_alive) head += "Connection: close\r\n";
  return head.append(more) + "\r\n";
}

std::string chunk_of(std::string_view bytes) {
  return fmt::format("{:x}\r\n{}\r\n", bytes.size(), bytes);
}

std::string name_of_status(int status) {
  return text_of(beast::http::obsolete_reason(static_cast<beast::http::status>(status)));
}

}  // namespace rkv::http
