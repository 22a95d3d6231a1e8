#pragma once

#include <cstddef>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/status.h"

namespace rkv::http {

// The server's side of HTTP/1.1 (RFC 9112), as bytes in and bytes out. For one thread.

struct Request {
  std::string method;
  std::string path;   // without the query, and without a scheme and host
  std::string query;  // behind the question mark, as it came
  std::vector<std::pair<std::string, std::string>> headers;  // the names are in lower case
  std::string body;
  bool keeps_alive = false;  // an HTTP/1.1 client wants to use the connection again
};

// Why a connection's input is refused. The numbers are statuses of HTTP.
enum class Refusal { kMalformed = 400, kTooLong = 413, kUnknownEncoding = 501 };

// Splits the bytes of a connection into requests.
class RequestReader {
 public:
  static constexpr std::size_t kHeadSizeMax = 16 * 1024;
  static constexpr std::size_t kHeadersMax = 256;

  explicit RequestReader(std::size_t body_size_max);
  ~RequestReader();
  RequestReader(const RequestReader&) = delete;
  RequestReader& operator=(const RequestReader&) = delete;

  void take(std::string_view bytes) { input_ += bytes; }
  // Nothing if more bytes are needed. After a failure the connection must be closed.
  Result<std::optional<Request>> next();
  // The kind of that failure.
  Refusal refusal() const { return refusal_; }
  // True once for a request whose client waits for kContinue before it sends the body.
  bool wants_continue();
  // The memory of the input that next() has not returned.
  std::size_t bytes() const;

 private:
  struct Parser;

  Status refuse(Refusal refusal, std::string reason);

  const std::size_t body_size_max_;
  std::string input_;
  std::size_t used_ = 0;  // bytes of it that are parsed
  Refusal refusal_ = Refusal::kMalformed;
  std::unique_ptr<Parser> parser_;  // null between two requests
};

constexpr std::string_view kContinue = "HTTP/1.1 100 Continue\r\n\r\n";

// The status line and headers of a response. A body without a size comes in chunks, or ends with
// the connection if that is not kept alive. `more`: further headers, each with its line end.
std::string response_head(int status, std::string_view content_type,
                          std::optional<std::size_t> size, bool keeps_alive,
                          std::string_view more = {});
// One chunk of a body. An empty one is the last.
std::string chunk_of(std::string_view bytes);
// "Not Found" for 404.
std::string name_of_status(int status);

}  // namespace rkv::http
