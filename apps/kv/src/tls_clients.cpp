// SPDX-License-Identifier: BSD-3-Clause
#include "tls_clients.hpp"

#include <openssl/err.h>

#include <array>
#include <stdexcept>
#include <utility>

#include "bulwark/actors/complaints.hpp"

namespace bulwark::kv {

namespace {

/// OpenSSL works on memory buffers here. The underlying connection does the I/O.
class tls_channel final : public channel {
 public:
  tls_channel(SSL_CTX& context, std::shared_ptr<channel> wire)
      : wire_{std::move(wire)}, ssl_{SSL_new(&context), SSL_free} {
    if (!ssl_) throw std::bad_alloc{};
    SSL_set_bio(ssl_.get(), BIO_new(BIO_s_mem()), BIO_new(BIO_s_mem()));
    SSL_set_mode(ssl_.get(), SSL_MODE_RELEASE_BUFFERS);
    SSL_set_accept_state(ssl_.get());
  }

  /// Appends the decrypted data to `plain`. Returns false if the TLS stream has closed or failed.
  bool decrypt(std::string_view data, std::string& plain) {
    const std::lock_guard lock{mutex_};
    ERR_clear_error();
    BIO_write(SSL_get_rbio(ssl_.get()), data.data(), static_cast<int>(data.size()));
    std::array<char, 16'384> buffer;
    int count = 0;
    while ((count = SSL_read(ssl_.get(), buffer.data(), buffer.size())) > 0)
      plain.append(buffer.data(), static_cast<std::size_t>(count));
    const bool is_open = SSL_get_error(ssl_.get(), count) == SSL_ERROR_WANT_READ;
    ERR_clear_error();
    unconsumed_ += data.size();
    unread_ += plain.size();
    release_wire_input();
    if (const auto ciphertext = encrypted({}); !ciphertext.empty()) wire_->send(ciphertext);
    return is_open;
  }

  void ignore(std::size_t bytes) { wire_->consumed(bytes); }

  void send(std::string_view data) override {
    const std::lock_guard lock{mutex_};
    wire_->send(encrypted(data));
  }

  void consumed(std::size_t bytes) override {
    const std::lock_guard lock{mutex_};
    unread_ -= bytes;
    release_wire_input();
  }

  bool must_pause() override { return wire_->must_pause(); }
  std::chrono::milliseconds until_quiet(std::chrono::milliseconds pause) override {
    return wire_->until_quiet(pause);
  }

  void finish(std::string_view last) override {
    const std::lock_guard lock{mutex_};
    auto ciphertext = encrypted(last);
    if (SSL_is_init_finished(ssl_.get()) == 1) SSL_shutdown(ssl_.get());
    wire_->finish(ciphertext + encrypted({}));
    ERR_clear_error();
  }

 private:
  /// Leaves as many bytes unconsumed on the connection as the session has yet to read, so that the
  /// connection's input limits also cover decrypted data.
  void release_wire_input() {
    if (unconsumed_ > unread_) wire_->consumed(std::exchange(unconsumed_, unread_) - unread_);
  }

  /// Returns the encrypted data, together with any pending handshake messages and alerts.
  std::string encrypted(std::string_view data) {
    if (!data.empty() && SSL_write(ssl_.get(), data.data(), static_cast<int>(data.size())) <= 0)
      ERR_clear_error();
    auto* output_bio = SSL_get_wbio(ssl_.get());
    std::string ciphertext(BIO_ctrl_pending(output_bio), '\0');
    if (!ciphertext.empty()) BIO_read(output_bio, ciphertext.data(), static_cast<int>(ciphertext.size()));
    // A memory BIO never shrinks, so a large one is replaced.
    if (ciphertext.size() > 65'536) SSL_set0_wbio(ssl_.get(), BIO_new(BIO_s_mem()));
    return ciphertext;
  }

  const std::shared_ptr<channel> wire_;
  std::mutex mutex_;
  const std::unique_ptr<SSL, void (*)(SSL*)> ssl_;
  std::size_t unconsumed_ = 0;  ///< Counts encrypted bytes that were not yet reported as consumed.
  std::size_t unread_ = 0;      ///< Counts decrypted bytes that the session has not read yet.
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
    if (is_input_closed_) return channel_->ignore(data.size());
    std::string plain;
    const bool is_open = channel_->decrypt(data, plain);
    if (!plain.empty()) plain_->received(std::move(plain));
    if (!is_open) input_ended();
  }

  void input_ended() override {
    if (!std::exchange(is_input_closed_, true)) plain_->input_ended();
  }
  void drained() override { plain_->drained(); }
  void parted() override { plain_->parted(); }
  void closed() override { plain_->closed(); }

 private:
  const std::shared_ptr<SSL_CTX> context_;
  const std::unique_ptr<client_sink> plain_;
  std::shared_ptr<tls_channel> channel_;
  bool is_input_closed_ = false;
};

reloading_tls_context load_client_port_context(tls_files files) try {
  return {std::move(files),
          {.version_min = TLS1_2_VERSION, .peer_check = tls_peer_check::none, .resumes_sessions = true},
          reloading_tls_context::retry::on_next_call};
} catch (const std::runtime_error& error) {
  throw std::invalid_argument{error.what()};
}

}  // namespace

tls_clients::tls_clients(std::filesystem::path certificate, std::filesystem::path key)
    : context_{load_client_port_context({std::move(certificate), std::move(key), {}})} {}

std::unique_ptr<client_sink> tls_clients::in_front_of(std::unique_ptr<client_sink> plain) {
  const std::lock_guard lock{mutex_};
  if (const auto now = std::chrono::steady_clock::now(); now >= next_reload_check_) {
    next_reload_check_ = now + std::chrono::seconds{1};
    contain("reloading the certificate of the client port", [&] { context_.reload_if_changed(); });
  }
  return std::make_unique<tls_sink>(context_.current(), std::move(plain));
}

}  // namespace bulwark::kv
