// visits SERVERS PAGE [COUNT]: counts one or more visits of a page, each in a call of its own, and
// prints the visits of all pages. Replicas may be restarted meanwhile: no visit is lost or counted
// twice.
//
//     g++ -o visits visits.cc $(pkg-config --cflags --libs librkv)
//     ./visits kv1,kv2,kv3 index.html

#include <librkv.h>

#include <chrono>
#include <cstdlib>
#include <iostream>
#include <string>

namespace {

const std::string kVisits = "visits/";

int fail(const std::string& what, const librkv::Result& result) {
  std::cerr << "visits: " << what << ": " << librkv::to_string(result.code) << ": " << result.reason
            << '\n';
  return EXIT_FAILURE;
}

bool count_visit(librkv::Client& client, const std::string& page, librkv::WriteResult* counted) {
  // More time than the cluster needs to replace a leader, so that the outcome is known.
  *counted = client.incr(kVisits + page, 1, std::chrono::seconds(60));
  return counted->ok();
}

int print_visits(librkv::Client& client) {
  librkv::Scan scan = client.scan(librkv::Range::of_prefix(kVisits));
  for (const auto& [key, entry] : scan) {
    std::cout << entry.value << ' ' << key.substr(kVisits.size()) << '\n';
  }
  return scan.result().ok() ? EXIT_SUCCESS : fail("cannot list the pages", scan.result());
}

}  // namespace

int main(int argument_count, char** arguments) {
  if (argument_count < 3 || argument_count > 4) {
    std::cerr << "usage: visits SERVERS PAGE [COUNT]\n";
    return 2;
  }
  librkv::Client client(arguments[1]);
  const long count = argument_count == 4 ? std::strtol(arguments[3], nullptr, 10) : 1;
  for (long i = 0; i < count; ++i) {
    librkv::WriteResult counted;
    if (!count_visit(client, arguments[2], &counted)) return fail("cannot count a visit", counted);
  }
  return print_visits(client);
}
