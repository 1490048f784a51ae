// SPDX-License-Identifier: BSD-3-Clause
#include "bulwark/parts/passwords.hpp"

#include <sys/mman.h>

#include <array>

#include "base64.hpp"
#include "bulwark/actors/handlers.hpp"
#include "bulwark/actors/router.hpp"
#include "bulwark/actors/simulated_process.hpp"
#include "bulwark/supervision/actor_child.hpp"
#include "bulwark/supervision/routed_child.hpp"
#include "local_part.hpp"
#include "stored_hash.hpp"

namespace bulwark::logins {

// CAF can neither print nor serialize these, so a password reaches no log and no other node.
struct hash_request {
  using answer = std::string;
  std::string password;
};
struct password_check {
  using answer = bool;
  std::string password, hash;
};

}  // namespace bulwark::logins

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(bulwark::logins::hash_request)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(bulwark::logins::password_check)

namespace bulwark {

namespace {

constexpr logins::local_part hashing_part{"password_hashing()"};
constexpr auto hashing_timeout = std::chrono::minutes{1};

void start_sodium() {
  if (::sodium_init() < 0) throw std::runtime_error{"libsodium cannot be initialized"};
}

void require_valid(const password_options& options) {
  const auto require = [](bool holds, const std::string& expected) {
    if (!holds) throw std::invalid_argument{"password_hashing(): expected " + expected};
  };
  require(options.memory_bytes >= 8u << 10 && options.memory_bytes <= std::uint64_t{4} << 30,
          "memory_bytes from 8 KiB to 4 GiB");
  require(options.passes >= 1, "at least one pass");
  require(options.threads >= 1 && options.threads <= 64, "1 to 64 threads");
  require(options.waiting_max >= 1, "a waiting_max of at least 1");
}

caf::error lack_of_memory() {
  return caf::make_error(service_error::overloaded,
                         std::string{"there is not enough memory to hash a password"});
}

/// crypto_pwhash_str() would draw the salt itself, and a simulated cluster could then not be replayed.
caf::expected<std::string> salted_hash(const std::string& password, const password_options& options) {
  const std::array salt_bits{random_bits(), random_bits()};
  static_assert(sizeof salt_bits == crypto_pwhash_SALTBYTES);
  const std::string_view salt{reinterpret_cast<const char*>(salt_bits.data()), sizeof salt_bits};
  std::string digest(32, '\0');
  if (::crypto_pwhash(reinterpret_cast<unsigned char*>(digest.data()), digest.size(), password.data(),
                      password.size(), logins::bytes_of(salt), options.passes, options.memory_bytes,
                      crypto_pwhash_ALG_ARGON2ID13) != 0)
    return lack_of_memory();
  return logins::stored_hash{.memory_kib = static_cast<std::uint32_t>(options.memory_bytes / 1024),
                             .passes = options.passes,
                             .lanes = 1,
                             .salt = logins::to_unpadded_base64(salt),
                             .digest = logins::to_unpadded_base64(digest)}
      .text();
}

bool can_map(std::size_t bytes) {
  void* memory = ::mmap(nullptr, bytes, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
  return memory != MAP_FAILED && ::munmap(memory, bytes) == 0;
}

caf::expected<bool> matches_hash(const logins::password_check& check, const password_options& options) {
  if (check.hash.empty()) {
    if (const auto unused = salted_hash(check.password, options); !unused) return unused.error();
    return false;
  }
  const auto hash = logins::stored_hash::parse(check.hash);
  if (!hash)
    return detail::internal_error(
        "the stored text is not a password hash of Argon2id or Argon2i, in version 19 and with a digest of "
        "at least 16 bytes");
  if (::crypto_pwhash_str_verify(hash->text().c_str(), check.password.data(), check.password.size()) == 0)
    return true;
  // libsodium reports a failed allocation as a wrong password.
  if (!can_map(std::size_t{hash->memory_kib} * 1024)) return lack_of_memory();
  return false;
}

caf::behavior hashing(service_actor* self, const password_options& options) {
  // After a flood of logins, nobody waits for most of the queue any more.
  const auto time_left = [self] {
    return detail::time_for_step(detail::for_present_request(self), duration::max());
  };
  return handlers(
      self,
      [=](const logins::hash_request& request) -> later<std::string> {
        if (const auto left = time_left(); !left) return left.error();
        return salted_hash(request.password, options);
      },
      [=](const logins::password_check& check) -> later<bool> {
        if (const auto left = time_left(); !left) return left.error();
        return matches_hash(check, options);
      });
}

child hashing_workers(const services& names, const password_options& options) {
  const auto reference = hashing_part.reference(names);
  router_options routing{.name = "passwords"};
  routing.rules.bounds = {.per_worker = 1,
                          .rule = when_full::block,
                          .waiting_max = options.waiting_max,
                          .waiting_limit = std::chrono::seconds{5}};
  const auto router = make_router(reference->home_system(), std::move(routing));
  bind(reference, router);
  std::vector<child> workers;
  for (std::uint32_t number = 1; number <= options.threads; ++number)
    workers.push_back(routed_child(
        router, actor_child("worker" + std::to_string(number), {.blocking = true}, hashing, options)));
  return supervisor_child({.name = "passwords", .children = std::move(workers)});
}

}  // namespace

application_part password_hashing(const password_options& options) {
  const auto prepare = [options](const services& names) {
    require_valid(options);
    start_sodium();
    hashing_part.declare(names);
  };
  return {.prepare = prepare, .children = [options](const services& names) {
            return std::vector{hashing_workers(names, options)};
          }};
}

later<std::string> hash_password(const services& names, std::string password) {
  return ask(hashing_part.find(names), hashing_timeout, logins::hash_request{std::move(password)})
      .reads_only();
}

later<bool> verify_password(const services& names, std::string password, std::string hash) {
  return ask(hashing_part.find(names), hashing_timeout,
             logins::password_check{std::move(password), std::move(hash)})
      .reads_only();
}

bool password_needs_rehash(const std::string& hash, const password_options& options) {
  const auto stored = logins::stored_hash::parse(hash);
  return !stored || stored->algorithm != "argon2id" || stored->passes != options.passes ||
         stored->memory_kib != options.memory_bytes / 1024;
}

}  // namespace bulwark
