#pragma once

#include <cstddef>
#include <memory>

#include "etcd/auth/service_stream.h"

namespace rkv::etcd {

// A call with one request that waits long, or has many replies. It is a stream, so that it holds up
// no other call of its connection. It ends when its client loses the right to it, and when another
// cluster answers.
class ServerStream : public ServiceStream {
 public:
  using ServiceStream::ServiceStream;

  void on_request(Message& request) final;
  void on_input_end() final;
  void on_room() override {}
  std::size_t bytes() const override { return bytes_; }

 protected:
  // The client has the right to the request. It has the type of the method, and stays valid.
  virtual void begin(const Message& request) = 0;

 private:
  void on_new_cluster() override { call().end(kNewCluster); }
  void on_new_rules() override;

  std::unique_ptr<Message> request_;
  std::size_t bytes_ = 0;
};

}  // namespace rkv::etcd
