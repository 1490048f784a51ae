// SPDX-License-Identifier: BSD-3-Clause
#include "tls_clients.hpp"

#include <openssl/err.h>

#include <stdexcept>
#include <utility>

#include "bulwark/actors/complaints.hpp"

namespace bulwark::kv {

namespace {

/// OpenSSL works on memory; the connection below moves the bytes.
class tls_channel final : public channel {
 public:
  tls_channel(SSL_CTX& context, std::shared_ptr<channel> wire)
      : wire_{std::move(wire)}, ssl_{SSL_new(&context), SSL_free} {
    if (!ssl_) throw std::bad_alloc{};
    SSL_set_bio(ssl_.get(), BIO_new(BIO_s_mem()), BIO_new(BIO_s_mem()));
    SSL_set_accept_state(ssl_.get());
  }

  /// Appends what the client means. False if nothing more will come.
  bool decrypt(std::string_view data, std::string& plain) {
    const std::lock_guard lock{mutex_};
    ERR_clear_error();
    BIO_write(SSL_get_rbio(ssl_.get()), data.data(), static_cast<int>(data.size()));
    std::array<char, 16'384> piece;
    int count = 0;
    while ((count = SSL_read(ssl_.get(), piece.data(), piece.size())) > 0)
      plain.append(piece.data(), static_cast<std::size_t>(count));
    const bool goes_on = SSL_get_error(ssl_.get(), count) == SSL_ERROR_WANT_READ;
    ERR_clear_error();
    unconsumed_ += data.size();
    unread_ += plain.size();
    settle();
    if (const auto out = encrypted({}); !out.empty()) wire_->send(out);
    return goes_on;
  }

  void ignore(std::size_t bytes) { wire_->consumed(bytes); }

  void send(std::string_view data) override {
    const std::lock_guard lock{mutex_};
    wire_->send(encrypted(data));
  }

  void consumed(std::size_t bytes) override {
    const std::lock_guard lock{mutex_};
    unread_ -= bytes;
    settle();
  }

  bool must_pause() override { return wire_->must_pause(); }
  std::chrono::milliseconds until_quiet(std::chrono::milliseconds pause) override {
    return wire_->until_quiet(pause);
  }

  void finish(std::string_view last) override {
    const std::lock_guard lock{mutex_};
    auto out = encrypted(last);
    if (SSL_is_init_finished(ssl_.get()) == 1) SSL_shutdown(ssl_.get());
    wire_->finish(out + encrypted({}));
    ERR_clear_error();
  }

 private:
  /// The wire holds back as many bytes as the session has yet to read, so that its bounds hold for these.
  void settle() {
    if (unconsumed_ > unread_) wire_->consumed(std::exchange(unconsumed_, unread_) - unread_);
  }

  /// With all that OpenSSL has to say besides.
  std::string encrypted(std::string_view data) {
    if (!data.empty() && SSL_write(ssl_.get(), data.data(), static_cast<int>(data.size())) <= 0)
      ERR_clear_error();
    auto* said = SSL_get_wbio(ssl_.get());
    std::string out(BIO_ctrl_pending(said), '\0');
    if (!out.empty()) BIO_read(said, out.data(), static_cast<int>(out.size()));
    if (out.size() > 65'536) SSL_set0_wbio(ssl_.get(), BIO_new(BIO_s_mem()));  // it would keep that room
    return out;
  }

  const std::shared_ptr<channel> wire_;
  std::mutex mutex_;
  const std::unique_ptr<SSL, void (*)(SSL*)> ssl_;
  std::size_t unconsumed_ = 0;  ///< of the wire
  std::size_t unread_ = 0;      ///< by the session
};

class tls_sink final : public client_sink {
 public:
  tls_sink(std::shared_ptr<SSL_CTX> context, std::unique_ptr<client_sink> plain)
      : context_{std::move(context)}, plain_{std::move(plain)} {}

  void opened(std::shared_ptr<channel> connection) override {
    channel_ = std::make_shared<tls_channel>(*context_, std::move(connection));
    plain_->opened(channel_);
  }

  void received(std::string data) override {
    if (has_ended_) return channel_->ignore(data.size());
    std::string plain;
    const bool goes_on = channel_->decrypt(data, plain);
    if (!plain.empty()) plain_->received(std::move(plain));
    if (!goes_on) input_ended();
  }

  void input_ended() override {
    if (!std::exchange(has_ended_, true)) plain_->input_ended();
  }
  void drained() override { plain_->drained(); }
  void parted() override { plain_->parted(); }
  void closed() override { plain_->closed(); }

 private:
  const std::shared_ptr<SSL_CTX> context_;
  const std::unique_ptr<client_sink> plain_;
  std::shared_ptr<tls_channel> channel_;
  bool has_ended_ = false;
};

}  // namespace

tls_clients::tls_clients(std::filesystem::path certificate, std::filesystem::path key)
    : certificate_{std::move(certificate)}, key_{std::move(key)}, read_at_{times_now()}, context_{read()} {}

tls_clients::file_times tls_clients::times_now() const {
  std::error_code ignored;
  return {std::filesystem::last_write_time(certificate_, ignored),
          std::filesystem::last_write_time(key_, ignored)};
}

std::shared_ptr<SSL_CTX> tls_clients::read() const {
  std::shared_ptr<SSL_CTX> made{SSL_CTX_new(TLS_server_method()), SSL_CTX_free};
  if (!made) throw std::bad_alloc{};
  SSL_CTX_set_min_proto_version(made.get(), TLS1_2_VERSION);
  SSL_CTX_set_options(made.get(), SSL_OP_NO_RENEGOTIATION);
  SSL_CTX_set_mode(made.get(), SSL_MODE_RELEASE_BUFFERS);
  SSL_CTX_set_default_passwd_cb(made.get(),
                                [](char*, int, int, void*) { return 0; });  // nobody would type it
  const bool has_certificate = SSL_CTX_use_certificate_chain_file(made.get(), certificate_.c_str()) == 1;
  const bool has_key = has_certificate &&
                       SSL_CTX_use_PrivateKey_file(made.get(), key_.c_str(), SSL_FILETYPE_PEM) == 1 &&
                       SSL_CTX_check_private_key(made.get()) == 1;
  ERR_clear_error();
  if (!has_certificate)
    throw std::invalid_argument{certificate_.string() +
                                " cannot be read; expected a certificate for clients, as PEM"};
  if (!has_key)
    throw std::invalid_argument{key_.string() + " cannot be read; expected the key of " +
                                certificate_.string() + ", as PEM and without a password"};
  return made;
}

std::unique_ptr<client_sink> tls_clients::in_front_of(std::unique_ptr<client_sink> plain) {
  const std::lock_guard lock{mutex_};
  if (const auto now = std::chrono::steady_clock::now(); now >= looks_at_) {
    looks_at_ = now + std::chrono::seconds{1};
    if (const auto times = times_now(); times != read_at_)
      contain("the new certificate for clients", [&] { context_ = read(), read_at_ = times; });
  }
  return std::make_unique<tls_sink>(context_, std::move(plain));
}

}  // namespace bulwark::kv
