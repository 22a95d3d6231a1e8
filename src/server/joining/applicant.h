#pragma once

#include <cstddef>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "base/ids.h"
#include "base/status.h"
#include "base/time.h"
#include "model/cluster/hello.h"

namespace rkv::joining {

// Decides what a host with --name and an empty data directory does: it waits, joins a cluster, or
// founds one. PROTOCOL.txt has the rules. Pure. It keeps nothing on disk, so each start has a new
// one.
//
// Its owner runs one round at a time. It calls begin_round(), sends the greeting to each address
// of --join, and gives all outcomes to end_round().
class Applicant {
 public:
  // A host that was asked by a founder refuses --init for this long, unless that founder answers.
  // It outlasts caches of names.
  static constexpr Duration kFounderMemory = seconds(120);
  static constexpr std::size_t kFoundersMax = 16;  // remembered; one more replaces the oldest

  // `name` is HOST:PORT. `disk` is drawn at random for this start.
  Applicant(std::string name, const DiskId& disk) : name_(std::move(name)), disk_(disk) {}

  // The answer to a GREET, at any time.
  HostStanding greeted(const Greeting& greeting, TimePoint now);

  // `is_told_to_found`: the owner has taken a mark of --init. It holds for this round alone.
  Greeting begin_round(bool is_told_to_found);

  struct Answer {
    std::string host;  // for people: the name that was asked, with its address if it has several
    // A failure: silence, a refusal, a failed look-up, or a release without GREET.
    Result<HostStanding> standing;
  };
  struct Step {
    enum class Kind {
      kWait,   // begin another round soon
      kJoin,   // send JOIN to the `replicas` in turn; if none agrees, begin another round
      kFound,  // create the first replica of a new cluster. No round follows
    };
    Kind kind = Kind::kWait;
    std::string why_waiting;            // of kWait: a line for a person
    std::vector<std::size_t> replicas;  // of kJoin: indexes of answers
    ClusterId cluster;                  // of kJoin: for members::NamedJoin, as the next one
    Position slot = 0;
    std::vector<std::string> hosts;  // of kFound: the names of all hosts, with this one
    std::string why_not_founded;     // not empty: --init has failed in this round
  };
  // `answers` has one for each address, with those of this host.
  Step end_round(const std::vector<Answer>& answers, TimePoint now);

 private:
  std::string why_not_to_found(const std::vector<Answer>& answers, TimePoint now) const;

  const std::string name_;
  const DiskId disk_;
  bool is_founding_ = false;
  std::map<std::string, TimePoint> founders_;  // when each one asked last
};

}  // namespace rkv::joining
