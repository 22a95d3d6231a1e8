#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "client/async_client.h"
#include "client/operation.h"

namespace rkv::client {

// The operations of an AsyncClient. Each owns its arguments until it has ended.

std::unique_ptr<Operation> make_put(std::string key, std::string value, const CallOptions& options,
                                    AsyncClient::WriteDone done);
std::unique_ptr<Operation> make_del(std::string key, const CallOptions& options,
                                    AsyncClient::WriteDone done);
std::unique_ptr<Operation> make_get(std::string key, const CallOptions& options,
                                    AsyncClient::ReadDone done);
std::unique_ptr<Operation> make_transact(Transaction transaction, const CallOptions& options,
                                         AsyncClient::TransactDone done);
std::unique_ptr<Operation> make_range(RangeQuery query, const CallOptions& options,
                                      AsyncClient::PageDone done);
std::unique_ptr<Operation> make_replicas(const CallOptions& options,
                                         AsyncClient::ReplicasDone done);
std::unique_ptr<Operation> make_status(bool state_hash, const CallOptions& options,
                                       AsyncClient::StatusDone done);
std::unique_ptr<Operation> make_health(bool writes, const CallOptions& options,
                                       AsyncClient::HealthDone done);
std::unique_ptr<Operation> make_whoami(const CallOptions& options, AsyncClient::WhoamiDone done);
std::unique_ptr<Operation> make_members(const CallOptions& options, AsyncClient::MembersDone done);
std::unique_ptr<Operation> make_change_members(MemberChange change, const CallOptions& options,
                                               AsyncClient::ChangeMembersDone done);
std::unique_ptr<Operation> make_session(const CallOptions& options,
                                        UniqueFunction<void(Result<Session>)> done);

// coordination_operations.cc
std::unique_ptr<Operation> make_watch(EventQuery query, Duration wait, const CallOptions& options,
                                      AsyncClient::EventsDone done);
std::unique_ptr<Operation> make_grant(Duration ttl, LeaseId id, const CallOptions& options,
                                      AsyncClient::NumberDone done);
std::unique_ptr<Operation> make_renew(std::vector<LeaseId> ids, const CallOptions& options,
                                      AsyncClient::RenewDone done);
std::unique_ptr<Operation> make_revoke(LeaseId id, const CallOptions& options,
                                       AsyncClient::NumberDone done);
std::unique_ptr<Operation> make_read_leases(LeaseQuery query, const CallOptions& options,
                                            AsyncClient::LeasesDone done);
std::unique_ptr<Operation> make_compact(Position revision, const CallOptions& options,
                                        AsyncClient::NumberDone done);

}  // namespace rkv::client
