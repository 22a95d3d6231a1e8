#include "rkvd/named_member.h"

#include <algorithm>
#include <utility>

#include "base/counted.h"
#include "base/plain_text.h"
#include "os/net/address.h"

namespace rkv::daemon {
namespace {

// Between two looks: while a founding or the first list is under way, and afterwards.
constexpr Duration kBusyLookInterval = milliseconds(100);
constexpr Duration kIdleLookInterval = seconds(1);
constexpr Duration kHintDelay = seconds(15);

}  // namespace

NamedMember::NamedMember(const Parts& parts)
    : parts_(parts),
      init_file_(parts.data.files.directory().path()),
      founding_hosts_(init_file_.hosts()) {
  if (founding_hosts_.empty() && init_file_.is_taken()) {
    init_file_.end(Status::unavailable("this host has joined the cluster " +
                                       parts.node.cluster.id.to_string()));
  }
  timer_.start(Duration{}, [this] { look(); });
}

void NamedMember::look() {
  const bool lacks_list = parts_.editor.slot() == 0;
  if (lacks_list) write_first_list();
  if (!founding_hosts_.empty()) tell_init();
  advise();
  const bool is_busy = lacks_list || !founding_hosts_.empty();
  timer_.start(is_busy ? kBusyLookInterval : kIdleLookInterval, [this] { look(); });
}

// A failure passes, or is one that the log and the status name anyway.
void NamedMember::write_first_list() {
  if (is_proposing_ || !parts_.admission.problem().empty()) return;
  is_proposing_ = true;
  parts_.editor.write_first_list(
      *parts_.node.options.name,
      [this](const Status&, ReplicaId, const members::EndedTransactions&) {
        is_proposing_ = false;
      });
}

void NamedMember::tell_init() {
  init_file_.touch();
  if (!had_list_at_start_) return;  // a single replica starts again when it has its first list
  const Cluster& cluster = parts_.node.cluster;
  std::string missing;
  for (const std::string& host : founding_hosts_) {
    const bool votes = std::ranges::any_of(cluster.members.members, [&](const Member& each) {
      const std::string name = net::join_host_port(each.address.host, each.address.client_port);
      return each.votes && in_lower_case(name) == in_lower_case(host);
    });
    if (!votes) missing += (missing.empty() ? "" : ", ") + host;
  }
  if (missing.empty() && parts_.editor.is_finished()) {
    init_file_.end({}, "ok: cluster " + cluster.id.to_string() + " has " +
                           counted(cluster.members.voters().size(), "voter"));
    founding_hosts_.clear();
    return;
  }
  if (missing.empty()) return;
  if (std::exchange(told_init_, missing) != missing) {
    init_file_.say("founded; waiting for the vote of " + missing);
    hint_at_ = parts_.timers.now() + kHintDelay;
  } else if (parts_.timers.now() >= hint_at_) {
    init_file_.say("still waiting. The log and /readyz of each such host say why");
    hint_at_ = kNever;
  }
}

void NamedMember::advise() {
  const Options& options = parts_.node.options;
  std::string advice;
  if (parts_.admission.is_shut_out()) {
    // The advice of admission is for a host without --name.
    const std::string& problem = parts_.admission.problem();
    advice = problem.substr(0, problem.find(". The others go on")) + ". ";
    const std::string& newer = parts_.node.data_path.left_replica();
    if (!newer.empty()) {
      advice += "The newer data of this host is in " + newer + ": stop rkvd, move that data to " +
                options.data_dir + " in the place of the old, and start rkvd again. Or ";
    }
    const std::string steps = options.reset_command.empty()
                                  ? "stop rkvd, empty " + options.data_dir + ", and start it again"
                                  : "run '" + options.reset_command + "'";
    advice += (newer.empty() ? "To" : "to") + (" bring this host back, " + steps) +
              ": with --name it then joins under a new id";
    if (!parts_.admission.is_removed()) parts_.peers.refuse_clients(advice);
  } else if (!options.replicas_file.empty() && parts_.data.files.identity().has_members) {
    advice = "it has the member list now, so --replicas and its file may go";
  }
  if (advice.empty() || std::exchange(advice_, advice) == advice) return;
  parts_.node.logger.warning("{}", advice);
  if (parts_.peers.problem() == advice) return;  // the status has it already
  const auto& [restored_at_s, source] = parts_.data.last_restore;
  const std::string& other = parts_.data.restore_warning;
  parts_.recent.show_restore({restored_at_s, source, advice + (other.empty() ? "" : "; ") + other});
}

}  // namespace rkv::daemon
