#include "server/datadir/address_file.h"

#include <sstream>

#include "os/net/files.h"
#include "os/net/last_addresses.h"
#include "store/files/state_folder.h"

namespace rkv::datadir {

AddressFile::AddressFile(const std::string& directory) : path_(directory + "/.addresses") {
  constexpr std::size_t kSizeMax = 1 << 20;
  if (const Result<std::string> read = net::read_file(path_, kSizeMax); read.ok())
    content_ = read.value();
  std::istringstream lines(content_);
  for (std::string line; std::getline(lines, line);) {
    std::istringstream words(line);
    std::string host;
    words >> host;
    std::vector<net::Address> addresses;
    for (std::string word; words >> word;) {
      const Result<net::Address> address = net::Address::parse(word, 0);
      if (address.ok()) addresses.push_back(address.value());
    }
    if (net::last_addresses(host, 0).empty()) net::remember_addresses(host, addresses);
  }
}

void AddressFile::save(const std::vector<ReplicaAddress>& members) {
  std::string content;
  for (const ReplicaAddress& member : members) {
    std::string addresses;
    for (const net::Address& each : net::last_addresses(member.host, 0))
      addresses += " " + each.host();
    if (!addresses.empty()) content += member.host + addresses + "\n";
  }
  if (content == content_ && !has_failed_.exchange(false)) return;
  content_ = content;
  if (!writer_) writer_.emplace();
  writer_->run([this, content] { has_failed_ = !storage::replace_file(path_, content).ok(); });
}

}  // namespace rkv::datadir
