// bad_day_client SERVERS: a program with librkv that lasts. For each line "get KEY" or "put KEY" of
// its input it prints "ok VALUE", or "failed" and the reason.

#include <librkv.h>

#include <chrono>
#include <iostream>
#include <string>

int main(int argument_count, char** arguments) {
  if (argument_count != 2) return 2;
  librkv::ClientOptions options;
  options.timeout = std::chrono::seconds(3);
  librkv::Client client(arguments[1], options);
  const auto print = [](const librkv::Result& result, const std::string& value) {
    const bool is_answer = result.ok() || result.code == librkv::Code::kNotFound;
    std::cout << (is_answer ? "ok " + value : "failed " + result.reason) << '\n' << std::flush;
  };
  for (std::string verb, key; std::cin >> verb >> key;) {
    if (verb == "put") {
      print(client.put(key, "1"), "");
    } else {
      const librkv::ReadResult read = client.get(key);
      print(read, read.entry.value);
    }
  }
}
