#include "server/joining/applicant.h"

#include <algorithm>
#include <numeric>
#include <set>

namespace rkv::joining {
namespace {

using Answer = Applicant::Answer;
using Step = Applicant::Step;

bool is(HostStanding::Kind kind, const Answer& answer) {
  return answer.standing.ok() && answer.standing.value().kind == kind;
}

// The hosts without a replica. A host with several addresses answers several times.
std::map<std::string, std::set<DiskId>> disks_by_name(const std::vector<Answer>& answers) {
  std::map<std::string, std::set<DiskId>> disks;
  for (const Answer& each : answers) {
    if (!each.standing.ok() || is(HostStanding::Kind::kReplica, each)) continue;
    disks[each.standing.value().name].insert(each.standing.value().disk);
  }
  return disks;
}

// Returns the indexes of the answers, sorted by host. So equal rounds give equal lines for the log.
std::vector<std::size_t> order_by_host(const std::vector<Answer>& answers) {
  std::vector<std::size_t> order(answers.size());
  std::iota(order.begin(), order.end(), std::size_t{0});
  std::ranges::stable_sort(order, {}, [&](std::size_t i) { return answers[i].host; });
  return order;
}

// The reason of a failed call mostly begins with the host.
std::string failure_of(const Answer& answer) {
  const std::string reason = answer.standing.status().reason();
  const std::string host = answer.host.substr(0, answer.host.find(' '));
  return reason.starts_with(host) ? reason : answer.host + ": " + reason;
}

std::string why_nothing_to_join(const std::vector<Answer>& answers) {
  std::string empty;
  std::string failures;
  for (const std::size_t i : order_by_host(answers)) {
    const Answer& each = answers[i];
    if (each.standing.ok()) {
      empty += (empty.empty() ? " These hosts are empty: " : ", ") + each.host;
    } else {
      failures += (failures.empty() ? " These have not answered: " : "; ") + failure_of(each);
    }
  }
  return "no cluster answers." + (empty.empty() ? "" : empty + ".") +
         (failures.empty() ? "" : failures + ".") +
         " If the cluster is new, run rkvd --init once, at one host, with its --data-dir";
}

Step join_or_wait(const std::vector<Answer>& answers) {
  Step step;
  for (const std::size_t i : order_by_host(answers)) {
    if (!is(HostStanding::Kind::kReplica, answers[i])) continue;
    const HostStanding& standing = answers[i].standing.value();
    const Answer& first = answers[step.replicas.empty() ? i : step.replicas.front()];
    if (const ClusterId& other = first.standing.value().cluster; other != standing.cluster) {
      step = {};
      step.why_waiting = "two clusters answer, and this host joins neither: " + other.to_string() +
                         " at " + first.host + ", and " + standing.cluster.to_string() + " at " +
                         answers[i].host + ". Stop one, or take its hosts out of --join";
      return step;
    }
    step.kind = Step::Kind::kJoin;
    step.replicas.push_back(i);
    step.cluster = standing.cluster;
    step.slot = std::max(step.slot, standing.slot);
  }
  if (step.replicas.empty()) step.why_waiting = why_nothing_to_join(answers);
  return step;
}

}  // namespace

HostStanding Applicant::greeted(const Greeting& greeting, TimePoint now) {
  if (!greeting.founder.empty()) founders_[greeting.founder] = now;
  if (founders_.size() > kFoundersMax) {
    founders_.erase(
        std::ranges::min_element(founders_, {}, [](const auto& each) { return each.second; }));
  }
  HostStanding standing;
  standing.kind = is_founding_ ? HostStanding::Kind::kFounding : HostStanding::Kind::kEmpty;
  standing.name = name_;
  standing.disk = disk_;
  return standing;
}

Greeting Applicant::begin_round(bool is_told_to_found) {
  is_founding_ = is_told_to_found;
  return {is_founding_ ? name_ : ""};
}

Step Applicant::end_round(const std::vector<Answer>& answers, TimePoint now) {
  Step step = join_or_wait(answers);
  if (!is_founding_) return step;
  step.why_not_founded = why_not_to_found(answers, now);
  is_founding_ = step.why_not_founded.empty();
  if (!is_founding_) return step;
  step = {};
  step.kind = Step::Kind::kFound;
  for (const auto& [name, disks] : disks_by_name(answers)) step.hosts.push_back(name);
  return step;
}

std::string Applicant::why_not_to_found(const std::vector<Answer>& answers, TimePoint now) const {
  for (const Answer& each : answers) {
    if (!is(HostStanding::Kind::kReplica, each)) continue;
    return each.host + " has a replica of cluster " + each.standing.value().cluster.to_string() +
           " already";
  }
  for (const Answer& each : answers) {
    if (!each.standing.ok()) {
      return each.host + " has not answered that it is empty: " + each.standing.status().reason();
    }
    if (is(HostStanding::Kind::kFounding, each) && each.standing.value().disk != disk_) {
      return each.host + " has an --init under way too";
    }
  }
  const auto hosts = disks_by_name(answers);
  for (const auto& [name, disks] : hosts) {
    if (disks.size() > 1) return "two hosts have the --name " + name;
  }
  // An answer of the name server that lacks this host is older than this host, and may lack others.
  if (!hosts.contains(name_) || !hosts.at(name_).contains(disk_)) {
    return "--join does not lead to this host, " + name_ + ". A new name may need some seconds";
  }
  for (const auto& [name, asked_at] : founders_) {
    if (hosts.contains(name) || now >= asked_at + kFounderMemory) continue;
    return name + " has just had an --init too, and --join does not lead to it now";
  }
  return {};
}

}  // namespace rkv::joining
