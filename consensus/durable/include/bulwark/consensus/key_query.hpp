// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <concepts>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "bulwark/consensus/key_scan.hpp"
#include "bulwark/consensus/keyed_service.hpp"

/// Declares the indexes of a keyed service, and finds keys by them. See docs/queries.md.
namespace bulwark {

/// Names a field of the type T in a State, or in a struct inside it.
template <class State, class T>
struct key_field {
  /// Names the field by its text, for a state that is not a plain struct.
  explicit key_field(const std::string& name) : reference{name, name, form_of<State>()->fingerprint()} {}

  key_field(T State::*member) {  // NOLINT(google-explicit-constructor): a member stands for its field
    static_assert(std::is_aggregate_v<State>, "this is not a plain struct: name its field by a string");
    const State sample{};
    const void* const address = &(sample.*member);
    std::size_t position = 0;
    detail::with_fields(sample, [&](const auto&... fields) {
      static_cast<void>(((static_cast<const void*>(&fields) != address && ++position) && ...));
    });
    const auto& schema = *form_of<State>();
    reference = {std::string{detail::field_names<State>::of(position)},
                 std::string{schema.root().parts.at(position)->field}, schema.fingerprint()};
  }

  consensus::field_reference reference;
};

namespace detail {

template <class T>
concept list_field = requires(T& list) {
  list.begin();
}
&&!plain_bytes::bytes_in_a_row<T>;

/// A condition on a list or a set is about one of its elements.
template <class T>
struct compared_type {
  using type = T;
};
template <list_field T>
struct compared_type<T> : compared_type<typename T::value_type> {};
template <list_field T>
struct compared_type<std::optional<T>> : compared_type<T> {};

template <class T>
struct without_optional {
  using type = T;
};
template <class T>
struct without_optional<std::optional<T>> : without_optional<T> {};

template <class State, class T>
key_field<State, T> as_key_field(T State::*member) {
  return member;
}
template <class State, class T>
key_field<State, T> as_key_field(const key_field<State, T>& field) {
  return field;
}

template <class Field>
struct field_types;
template <class State, class T>
struct field_types<key_field<State, T>> {
  using state = State;
  using value = typename compared_type<T>::type;
};
template <class Field>
using types_of_field = field_types<decltype(as_key_field(std::declval<Field>()))>;

template <class Field>
consensus::field_reference reference_to(const Field& field) {
  if constexpr (std::is_convertible_v<Field, std::string>) {
    return {field, field};
  } else {
    return as_key_field(field).reference;
  }
}

enum class key_comparison : std::uint8_t { equal, at_least, above, at_most, below };

struct key_condition {
  consensus::field_reference field{};
  key_comparison compares = key_comparison::equal;
  packed value{};
  std::optional<std::string> text{};  ///< If this is set, it is parsed in place of `value`.
};

/// Has a key_query without its types.
struct untyped_query {
  std::vector<key_condition> conditions{};
  std::optional<consensus::field_reference> order{};
  bool is_descending = false;
  std::uint32_t limit = 100;
  std::string after{};
  /// This takes the place of `after` if the query ascends, and has a value for each field of its index.
  std::string after_key{};
};

later<consensus::key_scan::scan_reply> find_packed(const services& names, const std::string& service,
                                                   const untyped_query& query);
later<std::uint64_t> count_matches(const services& names, const std::string& service,
                                   const untyped_query& query);

}  // namespace detail

/// Names a field of a nested struct, which may be in an optional or a list.
///
///     field_of(&order::address, &address::city)
template <class Outer, class Inner, class T>
[[nodiscard]] auto field_of(const Outer& outer, T Inner::*member) {
  using types = detail::types_of_field<Outer>;
  static_assert(std::is_same_v<typename detail::without_optional<typename types::value>::type, Inner>,
                "the second field does not belong to the struct in the first");
  const auto inner = detail::reference_to(member), path = detail::reference_to(outer);
  key_field<typename types::state, T> nested{path.name + '.' + inner.name};
  nested.reference.stored_name = path.stored_name + '.' + inner.stored_name;
  return nested;
}

/// Declares an index for keyed_options::indexes. Each of its 1 to 8 fields is a member pointer, a result of
/// field_of(), or a name such as "address.city". A node does not start if one cannot be indexed.
template <class... Fields>
[[nodiscard]] consensus::index_declaration index_by(const Fields&... fields) {
  return {{detail::reference_to(fields)...}};
}

/// Declares an index in which no two keys may have the same values, unless one of those is an empty string or
/// an empty optional. A message that would break this is refused with status 409, and changes nothing.
template <class... Fields>
[[nodiscard]] consensus::index_declaration unique_index(const Fields&... fields) {
  return {{detail::reference_to(fields)...}, true};
}

/// Selects keys by equal values for some fields, and by a range or an order for one more.
///
///     key_query<order>{}.where(&order::customer, "ada").order_by(&order::created).descending().limit(20)
template <class State>
class key_query {
  template <class Field>
  using value_of = typename detail::types_of_field<Field>::value;
  using comparison = detail::key_comparison;

 public:
  /// The field must have this value. A list or a set must contain it.
  template <class Field>
  [[nodiscard]] key_query where(const Field& field, const value_of<Field>& value) const {
    return with(field, comparison::equal, value);
  }

  /// These four limit the range of one field, and order the keys by it. No range has an empty optional.
  template <class Field>
  [[nodiscard]] key_query at_least(const Field& field, const value_of<Field>& value) const {
    return with(field, comparison::at_least, value);
  }
  template <class Field>
  [[nodiscard]] key_query above(const Field& field, const value_of<Field>& value) const {
    return with(field, comparison::above, value);
  }
  template <class Field>
  [[nodiscard]] key_query at_most(const Field& field, const value_of<Field>& value) const {
    return with(field, comparison::at_most, value);
  }
  template <class Field>
  [[nodiscard]] key_query below(const Field& field, const value_of<Field>& value) const {
    return with(field, comparison::below, value);
  }

  /// Empty optionals come first. Keys with equal values follow the index's other fields, and then their
  /// names.
  template <class Field>
  [[nodiscard]] key_query order_by(const Field& field) const {
    return changed([&](auto& query) { query.order = own_field(field); });
  }
  [[nodiscard]] key_query descending(bool is_descending = true) const {
    return changed([&](auto& query) { query.is_descending = is_descending; });
  }
  /// Sets the maximum number of keys in a page, 1 to 1000. The default is 100.
  [[nodiscard]] key_query limit(std::uint32_t count) const {
    return changed([&](auto& query) { query.limit = count; });
  }
  /// Continues at the `next` of the previous page. It is valid on every node, for as long as the index
  /// exists.
  [[nodiscard]] key_query after(const std::string& cursor) const {
    return changed([&](auto& query) { query.after = cursor; });
  }

  [[nodiscard]] const detail::untyped_query& untyped() const { return query_; }

 private:
  template <class Field>
  static consensus::field_reference own_field(const Field& field) {
    static_assert(std::is_same_v<typename detail::types_of_field<Field>::state, State>,
                  "this field does not belong to the state of the query");
    return detail::reference_to(field);
  }

  template <class Field>
  [[nodiscard]] key_query with(const Field& field, comparison compares, const value_of<Field>& value) const {
    return changed([&](auto& query) {
      query.conditions.push_back({own_field(field), compares, pack(value)});
    });
  }

  [[nodiscard]] key_query changed(const auto& change) const {
    auto result = *this;
    change(result.query_);
    return result;
  }

  detail::untyped_query query_;
};

/// Yields one page of the keys that match, with their states. It activates no actor, and shows every change
/// that was acknowledged before the call. A query that no index serves is refused with the index to declare.
template <class State>
later<scan_page<State>> find_keys(const services& names, const std::string& service,
                                  const key_query<State>& query) {
  return detail::unpack_page<State>(detail::find_packed(names, service, query.untyped()));
}

/// Yields the number of keys that match, regardless of the limit. Its time grows with that number.
template <class State>
later<std::uint64_t> count_keys(const services& names, const std::string& service,
                                const key_query<State>& query) {
  return detail::count_matches(names, service, query.untyped());
}

struct verified_keys {
  std::uint64_t keys = 0, index_entries = 0,
                items = 0;              ///< These were checked. Chunks of files count as items.
  std::vector<std::string> problems{};  ///< It has at most about 100.
};

/// Reads all data of a service while it runs, and checks that its indexes match its states, that no two keys
/// share a unique value, and that its collections match their items.
later<verified_keys> verify_keys(const services& names, const std::string& service);

}  // namespace bulwark
