#pragma once

#include <functional>
#include <memory>

#include "client/core/procedures.h"
#include "sim/gateways/rkv_cluster.h"

namespace rkv::sim::gateways {

// Executes one copy of a call at the manager of a replica. It stands in for kv.x and
// src/server/service. Each `done` runs at most once. The object may be destroyed before that.
struct ReplicaService {
  template <typename Request>
  using Done = const std::function<void(typename Request::Answer)>&;

  void serve(const client::Put& request, Done<client::Put> done) const;
  void serve(const client::Get& request, Done<client::Get> done) const;
  void serve(const client::Transact& request, Done<client::Transact> done) const;
  void serve(const client::ReadPage& request, Done<client::ReadPage> done) const;
  void serve(const client::Watch& request, Done<client::Watch> done) const;
  void serve(const client::Grant& request, Done<client::Grant> done) const;
  void serve(const client::Renew& request, Done<client::Renew> done) const;
  void serve(const client::Revoke& request, Done<client::Revoke> done) const;
  void serve(const client::ReadLeases& request, Done<client::ReadLeases> done) const;
  void serve(const client::Compact& request, Done<client::Compact> done) const;
  void serve(const client::Purge& request, Done<client::Purge> done) const;
  void serve(const client::AskStatus& request, Done<client::AskStatus> done) const;
  void serve(const client::TryHealth& request, Done<client::TryHealth> done) const;
  void serve(const client::AskReplicas& request, Done<client::AskReplicas> done) const;
  void serve(const client::ChangeMembers& request, Done<client::ChangeMembers> done) const;
  void serve(const client::AskRecent& request, Done<client::AskRecent> done) const;

  World& world;
  RkvCluster& cluster;
  int index = 0;  // of the replica
  OperationId operation;
  kv::ReadOptions options;
  std::shared_ptr<std::function<void()>> cancel;  // a WATCH sets it
  replica::Manager& manager = cluster.manager(index);
};

}  // namespace rkv::sim::gateways
