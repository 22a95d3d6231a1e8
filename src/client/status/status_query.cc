#include "client/status/status_query.h"

#include <algorithm>
#include <memory>
#include <string>
#include <utility>

#include "base/log.h"
#include "os/net/event_loop.h"
#include "os/net/resolver.h"
#include "rpc/channel.h"

namespace rkv::client {

template <typename Request>
std::vector<typename Request::Answer> ask_each(const Target& target, const Request& request,
                                               Duration timeout) {
  using Answer = typename Request::Answer;
  std::vector<Answer> answers(target.servers().size(), Status::unavailable("no answer"));
  std::size_t waiting = answers.size();
  NullLogger logger;
  net::EventLoop loop;
  net::Resolver resolver(loop);
  const Duration connect_timeout = std::min(rpc::ChannelOptions().connect_timeout, timeout);
  const TimePoint deadline = net::EventLoop::read_clock() + timeout;

  // Declared last, so that the channels are destroyed first: their callbacks use the variables
  // above.
  std::vector<std::unique_ptr<rpc::CallChannel>> channels;
  for (std::size_t i = 0; i < answers.size(); ++i) {
    channels.push_back(
        target.open_channel(target.servers()[i], {connect_timeout}, loop, resolver, logger));
    const auto take = [&answers, &waiting, i](const rpc::CallOutcome& /*outcome*/, Answer answer) {
      --waiting;
      answers[i] = std::move(answer);
    };
    if constexpr (std::is_same_v<Request, AskStatus>) {
      ask_status_and_lineage(*channels.back(), request, deadline, take);
    } else {
      Call<Request>::send(*channels.back(), request, {}, deadline, take);
    }
  }
  // Every call ends by its deadline, so the loop needs none.
  loop.run_until([&waiting] { return waiting == 0; }, kNever);
  return answers;
}

template std::vector<AskStatus::Answer> ask_each(const Target&, const AskStatus&, Duration);
template std::vector<AskRecent::Answer> ask_each(const Target&, const AskRecent&, Duration);
template std::vector<ShareNotes::Answer> ask_each(const Target&, const ShareNotes&, Duration);
template std::vector<TryHealth::Answer> ask_each(const Target&, const TryHealth&, Duration);

Result<Members> ask_members(const Target& target, Duration timeout) {
  Result<Members> newest = Status::unavailable("no server was named");
  std::string reasons;
  for (Result<Members>& each : ask_each(target, AskMembers(), timeout)) {
    if (!each.ok()) {
      reasons += (reasons.empty() ? "" : "; ") + each.status().reason();
      if (!newest.ok()) newest = each.status().with_reason(reasons);
      continue;
    }
    // One replica may know before another one that a list is known to a majority.
    const auto age = [](const Members& members) {
      return std::pair(members.slot, members.finished);
    };
    if (!newest.ok() || age(each.value()) > age(newest.value())) newest = std::move(each);
  }
  return newest;
}

void await_an_address(const Target& target, Duration timeout) {
  std::size_t failures = 0;
  bool is_found = false;
  net::EventLoop loop;
  net::Resolver resolver(loop);
  for (const Server& server : target.servers()) {
    resolver.resolve(server.host, server.port, [&](const auto& addresses) {
      is_found |= addresses.ok();
      failures += addresses.ok() ? 0U : 1U;
    });
  }
  loop.run_until([&] { return is_found || failures == target.servers().size(); },
                 net::EventLoop::read_clock() + timeout);
}

}  // namespace rkv::client
