// http::RequestReader, which reads for the HTTP port of rkvd and for JSON at the gateway. Two of
// them get the same stream, one whole and one in pieces. Both must return the same requests.
//
// Input: eight bytes with the sizes of the pieces, which repeat, and the stream.

#include <algorithm>
#include <optional>
#include <string_view>
#include <tuple>
#include <vector>

#include "fuzz.h"
#include "os/http/http1.h"

namespace rkv::fuzz {
namespace {

constexpr std::size_t kSizeCount = 8;
constexpr std::size_t kBodySizeMax = 1 << 20;

// Moves the requests that are complete to `requests`. False if the input is refused.
bool read_on(http::RequestReader& reader, std::vector<http::Request>& requests) {
  for (;;) {
    Result<std::optional<http::Request>> next = reader.next();
    if (!next.ok()) return false;
    std::optional<http::Request>& request = next.value();
    if (!request) return true;
    requests.push_back(std::move(*request));
  }
}

auto fields_of(const http::Request& request) {
  return std::tie(request.method, request.path, request.query, request.headers, request.body,
                  request.keeps_alive);
}

void run_http_requests(std::string_view input) {
  Taker taker(input);
  const std::string_view sizes = taker.take(kSizeCount);
  std::vector<http::Request> expected;
  http::RequestReader whole(kBodySizeMax);
  whole.take(taker.rest());
  read_on(whole, expected);

  std::vector<http::Request> requests;
  http::RequestReader cut(kBodySizeMax);
  bool goes_on = true;
  for (std::size_t turn = 0; goes_on && !taker.empty(); ++turn) {
    cut.take(taker.take(1 + std::size_t{static_cast<std::uint8_t>(sizes[turn % kSizeCount])}));
    // A connection may ask again before more bytes have come.
    for (int time = 0; goes_on && time < 2; ++time) goes_on = read_on(cut, requests);
  }
  RKV_CHECK(std::ranges::equal(requests, expected, {}, fields_of, fields_of),
            "cuts do not change the requests");
}

}  // namespace
}  // namespace rkv::fuzz

RKV_FUZZ_TARGET(http_requests, rkv::fuzz::run_http_requests)
