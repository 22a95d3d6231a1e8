#pragma once

#include <cstddef>
#include <memory>
#include <string>
#include <vector>

#include "base/status.h"
#include "os/net/byte_stream.h"
#include "os/net/tls_context.h"

struct bio_method_st;
struct bio_st;
struct ssl_st;
struct x509_store_ctx_st;

namespace rkv::net {

constexpr const char* kHttpProtocol = "http/1.1";  // its name in ALPN

// How a server takes one connection.
struct TlsTerms {
  enum class ClientCertificate { kNotAsked, kOptional, kRequired };

  // For ALPN (RFC 7301), the preferred one first. A client that offers only others is refused.
  // With kHttpProtocol among them, a request of plain HTTP gets a reply that names the mistake.
  std::vector<std::string> protocols;
  ClientCertificate client_certificate = ClientCertificate::kNotAsked;
  bool requires_protocol = false;  // a client that offers none is refused too
  std::string first_input = {};    // the start of the handshake, if it was read already
  std::string first_output = {};   // is sent in the clear before the handshake
};

// TLS over another stream. read() and write() may be used when handshake() has returned true. A
// failure of TLS is the error EPROTO, and failure() has its cause. The end of the other stream is
// an end here too, since the protocols above know where their messages end.
class TlsStream final : public ByteStream {
 public:
  // The server's end.
  TlsStream(std::shared_ptr<const TlsContext> context, std::unique_ptr<ByteStream> inner,
            TlsTerms terms);
  // The client's end. The server must choose `protocol`, and its certificate must name `host`.
  TlsStream(std::shared_ptr<const TlsContext> context, std::unique_ptr<ByteStream> inner,
            const std::string& host, const std::string& protocol);
  ~TlsStream() override;
  TlsStream(const TlsStream&) = delete;
  TlsStream& operator=(const TlsStream&) = delete;

  // False: call it again when the descriptor is readable, or writable while there is
  // buffered_output(). kDenied, with the cause, if either side has refused; kUnavailable if the
  // connection is lost. A client learns only at its first read that its certificate was refused.
  Result<bool> handshake();
  const std::string& failure() const { return failure_; }
  // Whether the other side has sent anything, in the clear or with TLS.
  bool has_heard() const { return has_heard_; }

  IoResult read(char* buffer, std::size_t size) override;
  IoResult write(const char* data, std::size_t size) override;
  void finish_output() override;
  int descriptor() const override { return inner_->descriptor(); }
  bool has_buffered_input() const override;
  std::size_t buffered_output() const override { return output_.size(); }
  IoResult flush() override;
  const TlsPeer* tls_peer() const override { return &peer_; }
  std::string distrust() const override;

  // OpenSSL's callback for ALPN.
  static int choose_protocol(ssl_st* ssl, const unsigned char** chosen, unsigned char* chosen_size,
                             const unsigned char* offered, unsigned offered_size, void* unused);

 private:
  static const bio_method_st* bio_method();
  static int read_inner(bio_st* bio, char* buffer, std::size_t size, std::size_t* taken);
  static int keep_output(bio_st* bio, const char* data, std::size_t size, std::size_t* taken);
  static int check_certificate(int is_good, x509_store_ctx_st* check);
  void attach();
  Result<bool> end_handshake();
  IoResult stop_of(int returned);
  std::string describe_error() const;

  const std::shared_ptr<const TlsContext> context_;
  const std::unique_ptr<ByteStream> inner_;
  TlsTerms terms_;
  ssl_st* ssl_ = nullptr;
  std::string output_;  // encrypted, and not yet written
  TlsPeer peer_;
  mutable std::weak_ptr<const Trust> trusted_by_;  // the last one that has accepted the other side
  std::string failure_;                            // once it is set, the stream is dead
  // Why no more input comes now: kWouldBlock, or for good kEnd or kError.
  IoResult stop_ = {IoResult::Kind::kWouldBlock, 0, 0};
  int reads_left_ = 0;           // of the inner stream, in this call
  bool has_read_ahead_ = false;  // see has_buffered_input()
  bool is_finishing_ = false;    // the inner stream's output ends when output_ is written
  bool has_heard_ = false;
};

}  // namespace rkv::net
