// SPDX-License-Identifier: BSD-3-Clause
#include "foreign_data.hpp"

namespace bulwark::kv::rdb {

void skip_lengths(input& in, std::uint64_t count) {
  for (; count > 0; --count) in.length();
}

/// The ID consists of nine letters of six bits each, and a version of ten bits.
std::string read_module_type(input& in) {
  constexpr std::string_view letters = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_";
  const auto id = in.length();
  std::string name;
  for (int shift = 58; shift >= 10; shift -= 6) name += letters[id >> shift & 63];
  return name;
}

void skip_module_fields(input& in) {
  enum class tag : std::uint64_t { end, signed_integer, unsigned_integer, float_32, float_64, text };
  for (;;) {
    switch (tag{in.length()}) {
      case tag::end: return;
      case tag::signed_integer:
      case tag::unsigned_integer: in.length(); break;
      case tag::float_32: in.bytes(4); break;
      case tag::float_64: in.bytes(8); break;
      case tag::text: in.string(); break;
      default: throw format_error{"the data of a module is damaged"};
    }
  }
}

void skip_key_metadata(input& in) {
  for (auto classes = in.length(); classes > 0; --classes) {
    in.bytes(4);  // The ID of the class.
    skip_module_fields(in);
  }
}

void skip_slot_migration(input& in) {
  in.string();  // The name of the migration.
  for (auto ranges = in.length(); ranges > 0; --ranges) skip_lengths(in, 2);
}

void skip_array(input& in) {
  enum class tag : std::uint64_t { text, integer, real, short_text };
  auto count = in.length();
  if (in.length() != 0) in.length();  // The position of the latest insertion is optional.
  for (; count > 0; --count) {
    in.length();  // The index of the element.
    const tag type{in.length()};
    require(type <= tag::short_text, "an array is damaged");
    if (type == tag::integer || type == tag::real)
      in.bytes(8);
    else
      in.string();
  }
}

void skip_stream_producers(input& in) {
  skip_lengths(in, 2);  // The limits for the age and the number of the IDs.
  for (auto producers = in.length(); producers > 0; --producers) {
    in.string();
    for (auto ids = in.length(); ids > 0; --ids) {
      in.string();
      skip_lengths(in, 2);
    }
  }
  skip_lengths(in, 2);  // The numbers of added and of repeated entries.
}

}  // namespace bulwark::kv::rdb
