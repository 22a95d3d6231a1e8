#include "rkv/admin/member_change.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstdint>
#include <utility>

#include "base/bytes.h"
#include "base/parse_number.h"
#include "os/net/address.h"
#include "os/net/member_address.h"

namespace rkv::cli {
namespace {

using client::MemberChange;
using Kind = ChangeStage::Kind;

constexpr std::string_view kForms =
    "use list, add HOST, remove ID, replace ID HOST, move ID HOST or move-leader [ID]";

Result<ReplicaId> parse_id(const std::string& text) {
  const std::optional<std::uint32_t> id = parse_number<std::uint32_t>(text, 1);
  if (!id) return Status::invalid(fmt::format("{} is not the id of a replica", printable(text)));
  return ReplicaId{*id};
}

ChangeStage stage_of_addition(const MemberChange& change, ReplicaId id,
                              const client::Members& now) {
  const std::string name = fmt::format("replica {}", id.value);
  const Member* const member = now.list.find(id);
  if (member == nullptr) return {Kind::kFailed, name + " was removed by another change"};
  const bool is_left = change.id == ReplicaId{} || now.list.find(change.id) == nullptr;
  if (!is_left && (member->votes || member->replaces != change.id)) {
    return {Kind::kFailed, fmt::format("{} has this address, and does not replace replica {}", name,
                                       change.id.value)};
  }
  if (!member->has_joined()) return {Kind::kUnderWay, name + " has not joined yet"};
  if (!member->votes) return {Kind::kUnderWay, name + " receives the state"};
  if (change.id == ReplicaId{}) return {Kind::kDone, name + " votes"};
  return {Kind::kDone, fmt::format("{} votes in place of replica {}", name, change.id.value)};
}

ChangeStage stage_in_list(const MemberChange& change, ReplicaId id, const client::Members& now) {
  const std::string name = fmt::format("replica {}", id.value);
  const Member* const member = now.list.find(id);
  switch (change.kind) {
    case MemberChange::Kind::kAdd:
      return stage_of_addition(change, id, now);
    case MemberChange::Kind::kRemove:
      return {Kind::kDone, name + " is removed, and may be switched off"};
    case MemberChange::Kind::kLead:
      if (now.leader == id) return {Kind::kDone, name + " leads"};
      if (now.list.leader == id) return {Kind::kUnderWay, name + " does not lead yet"};
      return {Kind::kFailed, "another change came before " + name + " could lead"};
    case MemberChange::Kind::kMove:
      break;
  }
  ReplicaAddress wanted = change.address;
  wanted.id = id;
  if (member == nullptr || member->address != wanted) {
    return {Kind::kFailed, name + " was removed or moved by another change"};
  }
  return {Kind::kDone,
          fmt::format("{} is at {}", name, net::join_host_port(wanted.host, wanted.client_port))};
}

}  // namespace

Result<MemberChange> parse_change(const std::vector<std::string>& arguments) {
  const std::string& action = arguments.front();
  if (action == "move-leader" && arguments.size() == 1) {
    return MemberChange{MemberChange::Kind::kLead, {}, {}};
  }
  const bool has_id = action != "add";
  const bool has_address = action != "remove" && action != "move-leader";
  const bool is_known = action == "add" || action == "remove" || action == "replace" ||
                        action == "move" || action == "move-leader";
  if (!is_known || arguments.size() != 1U + (has_id ? 1 : 0) + (has_address ? 1 : 0)) {
    return Status::invalid(std::string(kForms));
  }
  MemberChange change;
  if (action == "remove") change.kind = MemberChange::Kind::kRemove;
  if (action == "move") change.kind = MemberChange::Kind::kMove;
  if (action == "move-leader") change.kind = MemberChange::Kind::kLead;
  if (has_id) {
    const Result<ReplicaId> id = parse_id(arguments[1]);
    if (!id.ok()) return id.status();
    change.id = id.value();
  }
  if (has_address) {
    Result<ReplicaAddress> address = net::parse_member_address(arguments.back());
    if (!address.ok()) return address.status();
    change.address = std::move(address).value();
  }
  return change;
}

ChangeStage stage_of(const MemberChange& change, ReplicaId id, const client::Members& now) {
  ChangeStage stage = stage_in_list(change, id, now);
  if (stage.kind == Kind::kDone && !now.finished) {
    return {Kind::kUnderWay, "the members do not know the change yet"};
  }
  return stage;
}

Status wait_for_change(const MemberChange& change, const client::ChangedMembers& changed,
                       ChangeWatch& watch) {
  // A single replica restarts after its first change, so a short silence is not shown.
  constexpr int kSilentAsksMax = 25;
  std::string shown;
  int silent_asks = 0;
  while (true) {
    const Result<client::Members> now = watch.ask();
    const bool is_silent = !now.ok() || now.value().slot < changed.slot;
    silent_asks = is_silent ? std::min(silent_asks + 1, kSilentAsksMax) : 0;
    const ChangeStage stage =
        is_silent ? ChangeStage{Kind::kUnderWay, "no member with the change has answered yet"}
                  : stage_of(change, changed.id, now.value());
    if (stage.kind == Kind::kFailed) return Status::unavailable(stage.text);
    if (stage.text != shown && (!is_silent || silent_asks == kSilentAsksMax)) {
      shown = stage.text;
      watch.show(shown);
    }
    if (stage.kind == Kind::kDone) return Status();
    if (!watch.pause()) {
      return Status::unknown(stage.text + "; the change goes on, and the command may be repeated");
    }
  }
}

}  // namespace rkv::cli
