// SPDX-License-Identifier: BSD-3-Clause
#include "run_script.hpp"

#include <algorithm>
#include <utility>
#include <vector>

#include "savepoint.hpp"

namespace bulwark::kv {

namespace {

/// This equals the limit for clients. Here it affects the result of a log entry, so it must not change.
constexpr std::size_t script_key_bytes_max = 1u << 16;

class store_host final : public script_host {
 public:
  store_host(execution& run, bool only_reads, bool has_memory, std::size_t reply_bytes_max)
      : run_{run}, only_reads_{only_reads}, reply_bytes_max_{reply_bytes_max}, has_memory_{has_memory} {
    run_.has_met_limit = false;
    if (run_.header.is_bounded && run_.changes && !only_reads) start_.emplace(run_);
  }

  std::size_t call(arguments_view words, reply_builder& reply) override {
    const auto* spec = command_for(words);
    if (const auto fault = fault_of(spec, words); !fault.empty()) {
      reply.error(fault);
      return 0;
    }
    const auto walked = run_.walked;
    const auto revision = run_.state.revision();
    run_.invoke(*spec, words.subspan(spec->name_words()), reply);
    has_memory_ |= revision != run_.state.revision() && spec->kind == command_kind::write;
    if (start_ && spec->kind == command_kind::write) check_growth();
    new_credits_ = run_.budget.take_credits(1 + run_.walked - walked);
    credits_ += new_credits_;
    return run_.walked - walked;
  }

  [[nodiscard]] std::size_t take_credits() override { return std::exchange(new_credits_, 0); }

  [[nodiscard]] bool must_stop() const override { return !growth_error_.empty(); }

  /// The writes before a script's own error stay, as in Redis. A script cannot expect the limits of this
  /// store, so it is rolled back if it fails after it has met one.
  [[nodiscard]] std::string handle_failure(std::string error, script_limit reached) override {
    if (!run_.header.is_bounded || (reached == script_limit::none && !run_.has_met_limit)) return error;
    if (start_) start_->roll_back();
    if (!error.ends_with('.')) error += '.';
    if (must_stop())
      error = growth_error_;
    else if (reached == script_limit::reply)
      error =
          "ERR the script's reply is too long: return at most " + std::to_string(reply_bytes_max_) + " bytes";
    else if (reached == script_limit::steps && credits_ > 0)
      error += " It had earned " + std::to_string(credits_ * script_credit::steps) + " further steps.";
    if (!error.ends_with('.')) error += '.';
    error += " The script was stopped and had no effect";
    return error + (reached == script_limit::none || must_stop() ? "." : "; let it do less in one call.");
  }

  void set_protocol(protocol spoken) override { run_.spoken = spoken; }

  [[nodiscard]] std::optional<bool> permits(arguments_view words) const override {
    const auto* spec = command_for(words);
    if (!spec || !arity_fits(*spec, words.size())) return std::nullopt;
    auto checked = *spec;
    // Under the second rules, HELP subcommands are in no category.
    if (checked.name.ends_with("|help") && run_.rules() < store_rules::third) checked.traits = 0;
    return run_.objection_to(checked, words.subspan(spec->name_words())).empty();
  }

 private:
  void check_growth() {
    if (!run_.budget.admits(run_.state.bytes()))
      growth_error_ = run_.budget.growth_error();
    else if (const auto limit = run_.budget.buffered_bytes_max(); start_->buffered_bytes() > limit)
      growth_error_ = "OOM the messages and temporary keys of the script take more than " +
                      std::to_string(limit) + " bytes: process less at once";
  }

  /// A replayed script must not see subcommands that its rules did not have.
  [[nodiscard]] const command_spec* command_for(arguments_view words) const {
    const auto* spec = run_.command_in(words);
    const bool is_too_new = spec && spec->kind == command_kind::local && run_.rules() < store_rules::third &&
                            needs_third_rules('+' + std::string{spec->name});
    return is_too_new ? find_command(words[0]) : spec;
  }

  [[nodiscard]] std::string deny(const command_spec& spec, arguments_view arguments) const {
    const auto* account = run_.state.settings->acting_as(run_.acting_name);
    const auto denied = account ? run_.denial_for(*account, spec, arguments) : std::nullopt;
    if (denied && run_.on_denial && *run_.on_denial)
      (*run_.on_denial)(run_.acting_name.empty() ? default_user : run_.acting_name, *denied);
    if (denied && denied->of == denial::cause::channel)
      return "ERR The user executing the script can't publish to the channel mentioned in the command";
    return std::string{"ERR The user executing the script can't "} +
           (denied && denied->of == denial::cause::key
                ? "access at least one of the keys mentioned in the command arguments"
                : "run this command or subcommand");
  }

  [[nodiscard]] std::string fault_of(const command_spec* spec, arguments_view words) const {
    if (!spec || (spec->has(trait::container) && words.size() > 1))
      return "ERR Unknown Redis command called from script";
    if (!arity_fits(*spec, words.size())) return "ERR Wrong number of args calling Redis command from script";
    if (!spec->run || spec->has(trait::no_script | trait::alone))
      return "ERR This Redis command is not allowed from script";
    const auto arguments = words.subspan(spec->name_words());
    if (!run_.objection_to(*spec, arguments).empty()) return deny(*spec, arguments);
    if (spec->kind != command_kind::write) return {};
    if (only_reads_) return "ERR Write commands are not allowed from read-only scripts.";
    if (spec->grows && !has_memory_) return std::string{out_of_memory};
    bool keys_fit = true;
    for_each_key_argument(*spec, arguments,
                          [&](auto key) { keys_fit &= key.size() <= script_key_bytes_max; });
    if (!keys_fit)
      return run_.limit_error("ERR key is too long: at most " + std::to_string(script_key_bytes_max) +
                              " bytes");
    const auto is_too_long = [&](auto argument) { return argument.size() > run_.limits.value_bytes_max; };
    return std::ranges::any_of(arguments, is_too_long) ? run_.too_long() : "";
  }

  execution& run_;
  const bool only_reads_;
  const std::size_t reply_bytes_max_;
  /// It is also set once the script has written, so that the script is not stopped halfway.
  bool has_memory_;
  std::optional<savepoint> start_;
  std::string growth_error_;
  std::size_t credits_ = 0, new_credits_ = 0;
};

}  // namespace

std::string read_heading(std::string_view code, bool is_library, script_heading& into) {
  if (!(into.is_present = code.starts_with("#!"))) return is_library ? "ERR Missing library metadata" : "";
  if (!code.contains('\n')) return is_library ? "ERR Invalid library metadata" : "ERR Invalid script shebang";
  const auto words = split(code.substr(0, code.find('\n')), " \t\r");
  if (!equal_ignoring_case(words[0], "#!lua"))
    return is_library ? "ERR Engine '" + quotable(words[0].substr(2)) + "' not found"
                      : "ERR Unexpected engine in script shebang: " + quotable(words[0]);
  for (const auto word : arguments_view{words}.subspan(1)) {
    if (!word.starts_with(is_library ? "name=" : "flags="))
      return (is_library ? "ERR Invalid metadata value given: " : "ERR Unknown lua shebang option: ") +
             quotable(word);
    const auto value = word.substr(word.find('=') + 1);
    if (is_library) into.name = value;
    for (const auto flag : split(is_library ? "" : value, ","))
      if (!into.flags.take_flag(flag)) return "ERR Unexpected flag in script shebang: " + quotable(flag);
  }
  return {};
}

std::string read_keys(arguments_view words, script_run& into) {
  const auto count = to_integer(words[0]);
  if (!count) return std::string{into.is_function ? "ERR Bad number of keys provided" : not_an_integer};
  if (*count >= std::ssize(words)) return "ERR Number of keys can't be greater than number of args";
  if (*count < 0) return "ERR Number of keys can't be negative";
  into.keys = words.subspan(1, static_cast<std::size_t>(*count));
  into.arguments = words.subspan(1 + into.keys.size());
  return {};
}

void run_script(execution& run, script_run invocation, const function_entry* declared, bool only_reads,
                reply_builder& reply) {
  if (only_reads && declared && !declared->only_reads)
    return reply.error("ERR Can not execute a script with write flag using *_ro command.");
  only_reads |= declared && declared->only_reads;
  const bool has_memory =
      only_reads || (declared && declared->runs_without_memory) || run.has_room_for(keyspace::overhead_bytes);
  if (declared && !has_memory) return reply.error(out_of_memory);
  invocation.seed = run.dice();
  invocation.spoken = run.header.spoken;
  invocation.reply_bytes_max = run.limits.reply_bytes_max;
  if (run.header.is_bounded)  // Earlier commands of a transaction may have used a part of the limit.
    invocation.reply_bytes_max = std::max(run.reply_end - reply.size(), spare_reply_bytes);
  invocation.slow_ms = run.state.settings->slow_script_ms;
  store_host host{run, only_reads, has_memory, invocation.reply_bytes_max};
  const bool counted_subscribers = std::exchange(run.counts_subscribers, false);
  run.scripts->set_rules(run.rules());
  const database_scope scope{run, run.database};  // A SELECT lasts until the end of the script.
  run.spoken = protocol::resp2;
  run.reply_bytes_max += run.budget.extra_reply_bytes();
  run.scripts->run(invocation, host, reply);
  run.reply_bytes_max = run.limits.reply_bytes_max;
  run.spoken = run.header.spoken;
  run.counts_subscribers = counted_subscribers;
}

}  // namespace bulwark::kv
