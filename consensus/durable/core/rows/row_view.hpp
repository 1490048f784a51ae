// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <stdexcept>
#include <string>
#include <string_view>

/// A row is a name and a value. Rows are ordered by the unsigned bytes of their names. Names that begin with
/// the byte 0xff are reserved; see reserved_rows.hpp.
namespace bulwark::consensus::rows {

/// Contains the names from `from` on that are below `to`.
struct row_range {
  std::string from{};
  std::string to{};
};

/// A row was read without an error, but is not what was written.
class damaged_row : public std::runtime_error {
 public:
  using std::runtime_error::runtime_error;
};

/// A row or a range could only be read by waiting for the disk.
struct not_cached : std::exception {};

enum class direction : std::uint8_t { ascending, descending };

/// Iterates over rows in one direction. One thread uses it at a time, and it must not outlive its view.
class row_cursor {
 public:
  virtual ~row_cursor() = default;

  /// Moves to the first row, or to the next. It returns false at the end, and must not be called again then.
  [[nodiscard]] virtual bool next() = 0;
  /// These two are valid until the cursor moves.
  [[nodiscard]] virtual std::string_view name() const = 0;
  [[nodiscard]] virtual std::string_view value() const = 0;
};

/// Shows the rows of one moment, whatever is written later.
///
/// Threads: Any threads may read at once. A read may wait for the disk.
/// Errors:  A read that fails throws. It never reports a missing row or an early end instead.
class row_view {
 public:
  virtual ~row_view() = default;

  [[nodiscard]] virtual std::optional<std::string> get(std::string_view name) const = 0;
  /// Does the same, but throws not_cached instead of waiting.
  [[nodiscard]] virtual std::optional<std::string> get_cached(std::string_view name) const = 0;
  [[nodiscard]] virtual std::unique_ptr<row_cursor> open(row_range range, direction order) const = 0;

  [[nodiscard]] std::unique_ptr<row_cursor> scan(row_range range) const {
    return open(std::move(range), direction::ascending);
  }
};

/// Shows another view to a thread that must not wait. Its reads throw not_cached instead.
class cached_view final : public row_view {
 public:
  explicit cached_view(const row_view& source) : source_{source} {}

  std::optional<std::string> get(std::string_view name) const override { return get_cached(name); }
  std::optional<std::string> get_cached(std::string_view name) const override {
    return source_.get_cached(name);
  }
  std::unique_ptr<row_cursor> open(row_range /*range*/, direction /*order*/) const override {
    throw not_cached{};
  }

 private:
  const row_view& source_;
};

/// Takes changes of whole rows. The last change of a name wins.
class row_batch {
 public:
  virtual ~row_batch() = default;

  virtual void put(std::string_view name, std::string_view value) = 0;
  virtual void erase(std::string_view name) = 0;
};

/// Takes the changes of a state machine. It has no way to read, so a command never waits for the disk.
class row_sink : public row_batch {
 public:
  /// Changes parts of a value; see state_patch.hpp. @pre The row exists.
  virtual void patch(std::string_view name, std::string_view difference) = 0;
};

}  // namespace bulwark::consensus::rows
