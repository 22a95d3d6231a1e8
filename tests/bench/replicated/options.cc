#include "options.h"

#include <getopt.h>

#include <algorithm>
#include <cstdio>
#include <cstdlib>
#include <filesystem>
#include <sstream>

#include "systems.h"

namespace rkv::bench {
namespace {

constexpr const char* kUsage = R"(usage: bench_replicated [OPTION...]

  --seconds S          counted in each run (2)
  --runs N             of which the medians are taken (3)
  --in-flight N,...    operations under way (1,16,64,256,1024)
  --replicas N,...     in a cluster (3,5)
  --replication NAME   paxos, 2pc or forward: a cluster of rkvd with it; may be given several times
                       (paxos and 2pc)
  --systems NAME,...   rkv,etcd: without one of the two; with --table also zookeeper,redis
  --workloads NAME,... read-leader,read,mixed,write-leader,write
  --connections N      at most, over all replicas (12)
  --folder DIR         the clusters have their data in a new folder there: a real disk (the folder
                       of this program)
  --rkvd FILE          the program (rkvd in the folder above that of this program)
  --json FILE          write each run there too, as a line of JSON
  --table PAGE         measure the tables of docs/performance.txt and write them into that page.
                       Only --seconds, --runs, --systems, --replication, --sections, --many-keys,
                       --folder and --rkvd have an effect on them
  --sections NAME,...  rates,watches,etcd,lists,tls: only these tables. The page keeps the others.
                       etcd and lists are those of rkv-etcd, which is taken from the folder of rkvd
  --many-keys N        for its lines about restart and memory, more than 10000 (1000000). The
                       lists have a tenth and a hundredth of them
  --beside DIR         compare with the rkvd and rkv-etcd in this folder, and only print. Of the
                       options above, --seconds, --runs, --folder and --rkvd have an effect
  --parts NAME,...     calls,lists,large: only these parts of that comparison
  --large-keys N       of 3,200 bytes in its part large, 100000 at least (2500000)
)";

[[noreturn]] void refuse(const std::string& why) {
  std::fprintf(stderr, "bench_replicated: %s\n%s", why.c_str(), kUsage);
  std::exit(2);
}

std::vector<std::string> split(const std::string& list) {
  std::vector<std::string> parts;
  std::istringstream in(list);
  for (std::string part; std::getline(in, part, ',');) parts.push_back(part);
  if (parts.empty()) refuse("an empty list");
  return parts;
}

double positive(const std::string& text) {
  char* end = nullptr;
  const double number = std::strtod(text.c_str(), &end);
  if (text.empty() || *end != '\0' || number <= 0) refuse("no positive number: " + text);
  return number;
}

std::vector<std::size_t> positive_list(const std::string& text) {
  std::vector<std::size_t> numbers;
  for (const std::string& part : split(text)) {
    numbers.push_back(std::max<std::size_t>(1, static_cast<std::size_t>(positive(part))));
  }
  return numbers;
}

std::vector<Workload> workload_list(const std::string& text) {
  std::vector<Workload> workloads;
  for (const std::string& name : split(text)) {
    const auto* const found =
        std::find_if(std::begin(kWorkloads), std::end(kWorkloads),
                     [&name](const Workload& workload) { return workload.name == name; });
    if (found == std::end(kWorkloads)) refuse("no such workload: " + name);
    workloads.push_back(*found);
  }
  return workloads;
}

// What several options say together.
struct Systems {
  std::vector<std::string> names;
  std::vector<std::string> replications;

  bool has(const char* name) const {
    return names.empty() || std::find(names.begin(), names.end(), name) != names.end();
  }
};

void set_systems(const std::string& text, Systems* systems) {
  systems->names = split(text);
  for (const std::string& name : systems->names) {
    if (std::find(std::begin(kSystems), std::end(kSystems), name) == std::end(kSystems)) {
      refuse("no such system: " + name);
    }
  }
}

void set_sections(const std::string& text, Options* options) {
  const std::vector<std::string> names = split(text);
  for (const std::string& name : names) {
    if (name != "rates" && name != "watches" && name != "etcd" && name != "lists" &&
        name != "tls") {
      refuse("no such section: " + name);
    }
  }
  options->rates = std::ranges::count(names, "rates") > 0;
  options->watches = std::ranges::count(names, "watches") > 0;
  options->gateway = std::ranges::count(names, "etcd") > 0;
  options->lists = std::ranges::count(names, "lists") > 0;
  options->tls = std::ranges::count(names, "tls") > 0;
}

void set_parts(const std::string& text, Options* options) {
  options->parts = split(text);
  for (const std::string& name : options->parts) {
    if (std::ranges::count(Options().parts, name) == 0) refuse("no such part: " + name);
  }
}

void add_replication(const std::string& text, Systems* systems) {
  for (const std::string& name : split(text)) {
    if (name != "paxos" && name != "2pc" && name != "forward") {
      refuse("no such replication: " + name);
    }
    systems->replications.push_back(name);
  }
}

void set_option(int letter, const std::string& text, Options* options, Systems* systems) {
  switch (letter) {
    case 's':
      options->seconds = positive(text);
      break;
    case 'r':
      options->runs = positive_list(text).front();
      break;
    case 'i':
      options->in_flight = positive_list(text);
      break;
    case 'n':
      options->replicas = positive_list(text);
      break;
    case 'y':
      set_systems(text, systems);
      break;
    case 'w':
      options->workloads = workload_list(text);
      break;
    case 'c':
      options->connections = positive_list(text).front();
      break;
    case 'p':
      add_replication(text, systems);
      break;
    case 'f':
      options->folder = text;
      break;
    case 'd':
      options->rkvd = text;
      break;
    case 'j':
      options->json = text;
      break;
    case 't':
      options->table = text;
      break;
    case 'e':
      set_sections(text, options);
      break;
    case 'k':
      options->many_keys = positive_list(text).front();
      if (options->many_keys <= kFewKeys) refuse("--many-keys is too small");
      break;
    case 'b':
      options->beside = text;
      break;
    case 'a':
      set_parts(text, options);
      break;
    case 'l':
      options->large_keys = positive_list(text).front();
      if (options->large_keys < 100'000) refuse("--large-keys is too small");
      break;
    default:
      refuse("see below");
  }
}

}  // namespace

Options parse_options(int argc, char** argv) {
  static const option kLong[] = {{"seconds", required_argument, nullptr, 's'},
                                 {"runs", required_argument, nullptr, 'r'},
                                 {"in-flight", required_argument, nullptr, 'i'},
                                 {"replicas", required_argument, nullptr, 'n'},
                                 {"systems", required_argument, nullptr, 'y'},
                                 {"workloads", required_argument, nullptr, 'w'},
                                 {"connections", required_argument, nullptr, 'c'},
                                 {"replication", required_argument, nullptr, 'p'},
                                 {"folder", required_argument, nullptr, 'f'},
                                 {"rkvd", required_argument, nullptr, 'd'},
                                 {"json", required_argument, nullptr, 'j'},
                                 {"table", required_argument, nullptr, 't'},
                                 {"sections", required_argument, nullptr, 'e'},
                                 {"many-keys", required_argument, nullptr, 'k'},
                                 {"beside", required_argument, nullptr, 'b'},
                                 {"parts", required_argument, nullptr, 'a'},
                                 {"large-keys", required_argument, nullptr, 'l'},
                                 {nullptr, 0, nullptr, 0}};
  Options options;
  const std::string self = argv[0];
  const std::size_t slash = self.rfind('/');
  options.folder = slash == std::string::npos ? "." : self.substr(0, slash);
  options.rkvd = options.folder + "/../rkvd";
  Systems systems;
  int letter = 0;
  while ((letter = getopt_long(argc, argv, "", kLong, nullptr)) != -1) {
    set_option(letter, letter == '?' ? "" : optarg, &options, &systems);
  }
  options.gateway_program = std::filesystem::path(options.rkvd).replace_filename("rkv-etcd");
  options.etcd = systems.has("etcd");
  if (!systems.names.empty()) options.systems = systems.names;
  if (!systems.replications.empty()) options.replications = systems.replications;
  if (!systems.has("rkv") && options.table.empty()) options.replications.clear();
  if (options.table.empty() &&
      !(options.rates && options.watches && options.gateway && options.lists && options.tls)) {
    refuse("--sections needs --table");
  }
  if (!options.table.empty() && (options.watches || options.gateway || options.lists) &&
      (!systems.has("rkv") || options.replications.front() != "paxos")) {
    refuse("watches, etcd and lists need rkv with paxos; --sections rates leaves them out");
  }
  if (!options.table.empty() && !options.beside.empty()) refuse("--beside goes without --table");
  for (const char* program : {"/rkvd", "/rkv-etcd"}) {
    if (!options.beside.empty() && !std::filesystem::exists(options.beside + program)) {
      refuse(options.beside + program + " is missing. Run make all etcd in the other tree, and " +
             "give the path TREE/build.");
    }
  }
  if (optind != argc) refuse("what is " + std::string(argv[optind]) + "?");
  return options;
}

}  // namespace rkv::bench
