#include "sim/list_calls.h"

#include <string>
#include <utility>

namespace rkv::sim {

template <typename Answer>
void ListCalls::call(ReplicaId to, ListCallFields fields, Done<Answer> done) {
  const auto end = [alive = std::weak_ptr(alive_), done = std::move(done)](const Status& status,
                                                                           Answer answer) {
    if (!alive.expired()) done({status, std::move(answer)});
  };
  if (!is_up(to)) {
    return tasks_.after({}, [end, to] { end(Status::unavailable(name_of(to) + " is down"), {}); });
  }
  transport_.send(to, std::make_shared<ListCall>(std::move(fields)),
                  {[end](const protocol::MessagePtr& message) {
                     const ListReply& reply = protocol::as<ListReply>(*message);
                     end(reply.status,
                         reply.status.ok() ? std::get<Answer>(reply.answer) : Answer());
                   },
                   [end](env::SendFailure /*failure*/, const std::string& reason) {
                     end(Status::unavailable(reason), {});
                   }});
}

void ListCalls::state_files(ReplicaId to, const env::StateWanted& wanted,
                            Done<env::StateFiles> done) {
  source_ = to;
  call(to, {wanted}, std::move(done));
}

void ListCalls::state_part(const env::StatePartWanted& wanted, Done<env::StatePart> done) {
  call(source_, {wanted}, std::move(done));
}

void ListCalls::state_changes(ReplicaId to, const protocol::ChangesWanted& wanted,
                              Done<protocol::ChangesPart> done) {
  call(to, {wanted}, std::move(done));
}

void ListCalls::change_list(ReplicaId to, const protocol::ListRequest& request,
                            Done<protocol::ListAnswer> done) {
  call(to, {request}, std::move(done));
}

void ListCalls::probe(const ReplicaAddress& address, std::function<void(bool answers)> done) {
  tasks_.after(milliseconds(1),
               [this, alive = std::weak_ptr(alive_), address, done = std::move(done)] {
                 if (!alive.expired()) done(answers_at_(address));
               });
}

void serve_list_call(members::ListChanges& changes, ReplicaId from, const ListCallFields& call,
                     Endpoint::Answer answer) {
  auto send = [answer = std::move(answer)](ListReplyFields reply) mutable {
    answer(std::make_shared<ListReply>(std::move(reply)));
  };
  if (const auto* const request = std::get_if<protocol::ListRequest>(&call.wanted)) {
    return changes.driver().take(
        from, *request,
        [send = std::move(send)](protocol::ListAnswer it) mutable { send({{}, std::move(it)}); });
  }
  if (const auto* const wanted = std::get_if<protocol::ChangesWanted>(&call.wanted)) {
    return send({{}, changes.change_sender().part(from, *wanted)});
  }
  auto send_result = [send = std::move(send)](auto result) mutable {
    send(result.ok() ? ListReplyFields{{}, std::move(result).value()}
                     : ListReplyFields{result.status(), {}});
  };
  if (const auto* const wanted = std::get_if<env::StateWanted>(&call.wanted)) {
    return changes.state_sender().files(from, *wanted, std::move(send_result));
  }
  changes.state_sender().part(from, std::get<env::StatePartWanted>(call.wanted),
                              std::move(send_result));
}

}  // namespace rkv::sim
