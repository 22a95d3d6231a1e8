#include <algorithm>
#include <deque>
#include <map>
#include <vector>

#include "sim/gateways/accounts.h"
#include "sim/gateways/etcd_client.h"

namespace rkv::sim::gateways {
namespace {

// Has one stream with several watches. After the end of a stream it resumes them at any gateway.
class WatchClient final : public EtcdClient {
 public:
  WatchClient(Site& site, const char* user) : EtcdClient(site), user_(user) {}

  void ask_last() override {
    if (stream_ == nullptr || !stream_->is_reading()) return;
    for (const auto& [id, watch] : watches_) {
      world_.expect(!watch.cluster->is_gone, "another cluster ends each watch", "watch {}", id);
      world_.expect(events_up_to(watch, clusters_.now().revision).empty(), "each event comes",
                    "watch {} is at {}", id, watch.next);
    }
    wanted_progress_ = clusters_.now().revision;
    ask_for_progress();
  }

  void leave() override {
    if (stream_ == nullptr) return;
    if (stream_->is_reading()) {
      world_.expect(unanswered_.empty(), kServed, "a watch is not created");
      for (const auto& [id, watch] : watches_) {
        world_.expect(watch.next > wanted_progress_ && !watch.is_canceled,
                      "each request is answered", "watch {} is at {}", id, watch.next);
      }
    }
    stream_->give_up();
  }

 private:
  static constexpr std::size_t kWatchesMax = 5;
  static constexpr const char* kInOrder = "events come once and in order";

  struct Watched {
    pb::WatchCreateRequest request;
    Clusters::Moment asked_at;
    const RkvCluster* cluster = nullptr;
    std::int64_t next = 0;  // the client has all events below this revision
    bool is_from_future = false;
    bool is_canceled = false;
  };

  bool is_guest() const { return world_.has_users && user_ == std::string_view("guest"); }

  void act() override {
    if (stream_ == nullptr) return open_stream();
    if (world_.chance(0.005)) return stream_->give_up();
    if (stream_->is_reading() && world_.chance(slow_share_)) {
      stream_->stop_reading(world_.chance(0.02) ? kForEver : world_.up_to(seconds(3)));
    }
    if (world_.chance(progress_share_)) ask_for_progress();
    if (watches_.size() + unanswered_.size() < kWatchesMax && world_.chance(0.3))
      create(some_watch());
    if (watches_.empty() || !world_.chance(0.15)) return;
    auto& [id, watch] =
        *std::next(watches_.begin(), world_.between(1, static_cast<int>(watches_.size())) - 1);
    watch.is_canceled = true;
    pb::WatchRequest request;
    request.mutable_cancel_request()->set_watch_id(id);
    stream_->write(request);
  }

  void open_stream() {
    stream_ = open<pb::WatchResponse>(
        "watch", {user_}, [this](const pb::WatchResponse& it) { on_message(it); },
        [this](const Error& error) { on_closed(error); });
    unanswered_.clear();
    fragments_.Clear();
    auth_version_ = stream_->process.auth_version;
    if (watches_.empty()) create(some_watch());
    for (auto& [id, watch] : std::exchange(watches_, {})) {
      watch.request.set_start_revision(watch.next);
      create(watch.request);
    }
  }

  void on_closed(const Error& error) {
    const ExchangePointer ended = std::exchange(stream_, nullptr);
    const bool is_void = error == etcd::kVoidToken || error == etcd::kBadToken;
    if (is_void && ended->token != ended->process.token_of(user_)) return;
    // After "no leader", Go's client closes all watches of a stream for good.
    world_.expect(error != etcd::kNoLeader || ended->needs_leader, kStreamGoesOn, "{}", error.text);
    if (!error.ok() || !ended->is_json) expect_final_end(*ended, error);
  }

  pb::WatchCreateRequest some_watch() {
    pb::WatchCreateRequest request;
    const int first = world_.chance(0.5) ? 0 : world_.between(0, kSharedKeys + 3);
    request.set_key(shared_key(first));
    if (world_.chance(0.6)) request.set_range_end("k0");
    if (world_.chance(0.4)) request.set_start_revision(some_revision());
    if (world_.chance(0.1)) request.add_filters(pb::WatchCreateRequest::NOPUT);
    if (world_.chance(0.1)) request.add_filters(pb::WatchCreateRequest::NODELETE);
    request.set_prev_kv(world_.chance(0.5));
    request.set_fragment(world_.chance(0.5));
    request.set_progress_notify(world_.chance(0.3));
    return request;
  }

  void create(const pb::WatchCreateRequest& watch) {
    pb::WatchRequest request;
    *request.mutable_create_request() = watch;
    unanswered_.push_back({watch, clusters_.now()});
    stream_->write(request);
  }

  void ask_for_progress() {
    pb::WatchRequest request;
    request.mutable_progress_request();
    stream_->write(request);
  }

  // ---- Checks ----

  static std::vector<pb::Event> events_up_to(const Watched& watch, std::int64_t last) {
    const pb::WatchCreateRequest& request = watch.request;
    std::vector<pb::Event> events;
    for (std::int64_t at = watch.next; at <= std::min(last, watch.cluster->present()); ++at) {
      for (const pb::Event& event : watch.cluster->revisions[at].events) {
        // A filter has the number of the type that it drops.
        if (std::ranges::count(request.filters(), event.type()) > 0) continue;
        if (!is_in_range(event.kv().key(), request.key(), request.range_end())) continue;
        events.push_back(event);
        if (!request.prev_kv()) events.back().clear_prev_kv();
      }
    }
    return events;
  }

  void on_message(const pb::WatchResponse& message) {
    constexpr std::size_t kHeadSizeMax = 64;
    const auto watch = watches_.find(message.watch_id());
    const bool may_split = watch != watches_.end() && watch->second.request.fragment();
    world_.expect(!may_split || message.events_size() <= 1 ||
                      message.ByteSizeLong() <= world_.api.fragment_bytes_max + kHeadSizeMax,
                  "a large response is split", "{} bytes", message.ByteSizeLong());
    if (!message.fragment() && !fragments_.fragment()) return on_response(message);
    const bool goes_on =
        !fragments_.fragment() || (message.watch_id() == fragments_.watch_id() &&
                                   are_equal(message.header(), fragments_.header()));
    world_.expect(may_split && goes_on && !message.events().empty(),
                  "fragments come together, and only on request", "watch {}", message.watch_id());
    world_.count("fragments");
    fragments_.MergeFrom(message);
    if (!message.fragment()) on_response(std::exchange(fragments_, {}));
  }

  void on_response(const pb::WatchResponse& response) {
    const RkvCluster* const cluster = clusters_.check_header(response.header(), {});
    if (cluster == nullptr) return;
    if (response.created()) return on_created(response, *cluster);
    if (response.watch_id() == -1) {
      for (auto& [id, watch] : watches_) on_events(watch, response, *cluster);
      return;
    }
    const auto found = watches_.find(response.watch_id());
    if (!world_.expect(found != watches_.end(), kFitsModel, "a response for no watch")) return;
    if (!response.canceled()) return on_events(found->second, response, *cluster);
    world_.expect(may_end(found->second, response, *cluster), "a watch ends only for a reason",
                  "at {}: {}", found->second.next, response.ShortDebugString());
    watches_.erase(found);
  }

  void on_created(const pb::WatchResponse& response, const RkvCluster& cluster) {
    if (!world_.expect(!unanswered_.empty(), kFitsModel, "a watch is created twice")) return;
    Watched watch = std::move(unanswered_.front());
    unanswered_.pop_front();
    if (response.canceled()) {
      const bool is_void = response.cancel_reason().ends_with(etcd::kBadToken.text) &&
                           stream_->token != stream_->process.token_of(user_);
      world_.expect(is_void || may_be_denied(), kErrorFitsModel, "{}", response.cancel_reason());
      return;
    }
    const std::int64_t start = watch.request.start_revision();
    if (start == 0) clusters_.check_header(response.header(), watch.asked_at);
    watch.cluster = &cluster;
    watch.next = start == 0 ? response.header().revision() + 1 : start;
    watch.is_from_future = watch.next > response.header().revision() + 1;
    watches_[response.watch_id()] = std::move(watch);
  }

  // A response without events is one of progress.
  void on_events(Watched& watch, const pb::WatchResponse& response, const RkvCluster& cluster) {
    const std::int64_t revision = response.header().revision();
    const bool is_progress = response.events().empty();
    const auto matches = [this](pb::Event expected, const pb::Event& got) {
      const bool is_purged = clusters_.physical_compactions.contains(got.kv().mod_revision());
      if (is_purged && !got.has_prev_kv()) expected.clear_prev_kv();
      return are_equal(expected, got);
    };
    const bool fits = watch.cluster == &cluster && revision + 1 >= watch.next &&
                      std::ranges::equal(events_up_to(watch, revision), response.events(), matches);
    world_.expect(fits, is_progress ? "no progress overtakes an event" : kInOrder,
                  "watch {} is at {}, and gets {} events up to {}", response.watch_id(), watch.next,
                  response.events_size(), revision);
    world_.count(is_progress ? "progress checked" : "events checked");
    watch.next = revision + 1;
    const GatewayProcess& at = stream_->process;
    if (is_progress || !is_guest() || may_guest_read(at.auth_version)) return;
    world_.expect(std::pair(cluster.number, revision) <=
                      std::pair(at.reloaded_at.cluster, at.reloaded_at.revision),
                  "a lost right ends a watch", "it gets revision {}", revision);
  }

  bool may_be_denied() const {
    return is_guest() &&
           (!may_guest_read(auth_version_) || stream_->process.auth_version != auth_version_);
  }

  bool may_end(const Watched& watch, const pb::WatchResponse& response, const RkvCluster& cluster) {
    const std::int64_t oldest = response.compact_revision();
    if (!response.cancel_reason().empty()) return may_be_denied();
    if (oldest == 0) return watch.is_canceled;
    if (watch.cluster != &cluster || (cluster.number > 0 && watch.is_from_future)) {
      world_.count("watches of a former cluster");
      return true;
    }
    if (oldest <= watch.next) return false;
    if (oldest <= cluster.revisions.back().compacted ||
        clusters_.physical_compactions.contains(oldest - 1)) {
      world_.count("watches compacted");
      return true;
    }
    world_.count("revisions too large");
    pb::WatchResponse skipped;
    for (const pb::Event& event : events_up_to(watch, oldest - 1)) *skipped.add_events() = event;
    return skipped.ByteSizeLong() > world_.memory_bytes / 2;
  }

  const char* const user_;
  const double slow_share_ = world_.one_of({0.0, 0.02, 0.2});
  const double progress_share_ = world_.one_of({0.02, 0.3, 0.9});
  ExchangePointer stream_;
  int auth_version_ = 0;         // of its gateway, when the stream began
  pb::WatchResponse fragments_;  // of a response that is not whole yet
  std::deque<Watched> unanswered_;
  std::map<std::int64_t, Watched> watches_;
  std::int64_t wanted_progress_ = 0;
};

}  // namespace

std::unique_ptr<EtcdClient> make_watch_client(Site& site, const char* user) {
  return std::make_unique<WatchClient>(site, user);
}

}  // namespace rkv::sim::gateways
