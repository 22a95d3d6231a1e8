#include "server/monitor/status_page.h"

#include <algorithm>
#include <string_view>
#include <utility>

namespace rkv::monitor {
namespace {

constexpr Duration kSurveyTime = seconds(1);        // at most; the trial of a read ends before
constexpr Duration kSurveyAge = milliseconds(400);  // a younger survey is not repeated
constexpr Duration kLagTime = seconds(1);
constexpr std::string_view kJsonMediaType = "application/json";

// The build makes this of status_page.html.
constexpr std::string_view kPage =
#include <status_page.inc>
    ;

}  // namespace

StatusPage::StatusPage(http::Server& server, Environment environment)
    : environment_(std::move(environment)) {
  server.add("/", [](const http::Server::Respond& respond) {
    respond({.content_type = "text/html; charset=utf-8", .body = std::string(kPage)});
  });
  server.add("/status.json",
             [this](http::Server::Respond respond) { request(std::move(respond)); });
  plan_survey();
}

void StatusPage::plan_survey() {
  timer_ = environment_.loop.add_timer(environment_.loop.now() + Past::kStep,
                                       [this] { begin_survey(); });
}

void StatusPage::request(http::Server::Respond respond) {
  if (environment_.loop.now() - surveyed_at_ < kSurveyAge) {
    return respond({.content_type = kJsonMediaType, .body = json_});
  }
  waiting_.push_back(std::move(respond));
  if (survey_ == nullptr) begin_survey();
}

void StatusPage::begin_survey() {
  const Cluster& cluster = environment_.cluster;
  environment_.loop.cancel_timer(timer_);
  survey_ = std::make_shared<Survey>();
  for (const ReplicaAddress& address : cluster.for_clients()) {
    if (environment_.peers != nullptr || address.id == cluster.self) {
      survey_->replicas.push_back({address, Status::unavailable("it has not answered within 1 s")});
    }
  }
  for (const Member& member : cluster.members.members) {
    const auto is_it = [&member](const Surveyed& it) { return it.address.id == member.address.id; };
    if (member.votes || std::ranges::any_of(survey_->replicas, is_it)) continue;
    survey_->replicas.push_back({member.address, Status::unavailable("it has not joined yet")});
  }
  std::ranges::sort(survey_->replicas, {}, [](const Surveyed& each) { return each.address.id; });
  survey_->read = Status::unavailable("a read has not ended in time");
  missing_ = 1;
  for (std::size_t i = 0; i < survey_->replicas.size(); ++i) ask(i);
  timer_ =
      environment_.loop.add_timer(environment_.loop.now() + kSurveyTime, [this] { end_survey(); });
  environment_.probes.when_tried([this, weak = std::weak_ptr(survey_)](const Status& read) {
    if (weak.expired()) return;
    survey_->read = read;
    arrived();
  });
}

void StatusPage::ask(std::size_t index) {
  Surveyed& asked = survey_->replicas[index];
  if (asked.address.id == environment_.cluster.self) {
    asked.report = environment_.own_report();
    asked.recent = environment_.own_recent();
    asked.notes = environment_.own_notes();
    return;
  }
  const Member* const member = environment_.cluster.members.find(asked.address.id);
  if (member != nullptr && !member->votes && !member->has_joined()) return;
  for (const env::PeerState& peer : environment_.peers->states()) {
    if (peer.id != asked.address.id || peer.up) continue;
    asked.report = Status::unavailable(peer.reason);
    asked.down_for = environment_.loop.now() - peer.since;
    return;
  }
  missing_ += 3;
  environment_.peers->call(wire::kPeerNotes, asked.address.id, {},
                           [this, index, weak = std::weak_ptr(survey_)](env::Called<Notes> called) {
                             if (weak.expired()) return;
                             if (called.status.ok())
                               survey_->replicas[index].notes = std::move(called.answer);
                             arrived();
                           });
  environment_.peers->call(
      wire::kPeerRecent, asked.address.id, {},
      [this, index, weak = std::weak_ptr(survey_)](env::Called<Recent> called) {
        if (weak.expired()) return;
        if (called.status.ok()) survey_->replicas[index].recent = std::move(called.answer);
        arrived();
      });
  environment_.peers->call(
      wire::kReport, asked.address.id, {},
      [this, index, weak = std::weak_ptr(survey_)](env::Called<wire::Report> called) {
        if (weak.expired()) return;
        Surveyed& answering = survey_->replicas[index];
        answering.report =
            called.status.ok() ? Result<wire::Report>(std::move(called.answer)) : called.status;
        arrived();
      });
}

void StatusPage::arrived() {
  if (--missing_ == 0) end_survey();
}

void StatusPage::end_survey() {
  environment_.loop.cancel_timer(timer_);
  const TimePoint now = environment_.loop.now();
  const bool is_mark_due = now - newer_.at >= kLagTime;
  survey_->chosen_earlier = (is_mark_due ? newer_ : older_).chosen;
  ClusterView view = view_of(environment_.cluster, *std::exchange(survey_, nullptr), past_, now);
  plan_survey();
  if (is_mark_due) older_ = std::exchange(newer_, {now, view.chosen});
  json_ = std::move(view.json);
  surveyed_at_ = now;
  const http::Response response{.content_type = kJsonMediaType, .body = json_};
  for (const http::Server::Respond& respond : std::exchange(waiting_, {})) respond(response);
}

}  // namespace rkv::monitor
