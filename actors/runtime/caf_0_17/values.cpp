// SPDX-License-Identifier: BSD-3-Clause
#include <caf/all.hpp>
#include <string>
#include <typeindex>

#include "bulwark/actors/compat_0_17_values.hpp"

namespace bulwark::detail {

namespace {

/// Implements `Interface` for `Self`, which shares one allocation with the value that follows it.
template <class Self, class Interface>
class alignas(std::max_align_t) value_holder : public Interface {
 public:
  /// `construct` receives the place of the value.
  template <class Construct>
  static Self* make(const value_functions& functions, const Construct& construct) {
    static_assert(sizeof(Self) == sizeof(value_holder));
    void* const memory = ::operator new(sizeof(Self) + functions.size);
    try {
      construct(static_cast<std::byte*>(memory) + sizeof(Self));
    } catch (...) {
      ::operator delete(memory);
      throw;
    }
    return ::new (memory) Self{functions};
  }

  // The global operator would be told the size of the class, which is not that of the allocation.
  // NOLINTNEXTLINE(misc-new-delete-overloads): make() allocates
  static void operator delete(void* memory) { ::operator delete(memory); }

  explicit value_holder(const value_functions& functions) : functions_{functions} {}
  value_holder(const value_holder&) = delete;
  value_holder& operator=(const value_holder&) = delete;
  ~value_holder() override { functions_.destroy(value()); }

 protected:
  [[nodiscard]] void* value() const noexcept { return const_cast<value_holder*>(this) + 1; }
  [[nodiscard]] const value_functions& functions() const noexcept { return functions_; }

  template <class Other>
  [[nodiscard]] Other* copy_as() const {
    return Other::make(functions_, [this](void* place) { functions_.copy(place, value()); });
  }

  [[nodiscard]] std::string text() const {
    std::string result;
    caf::detail::stringification_inspector out{result};
    functions_.print(out, value());
    return result;
  }

 private:
  const value_functions& functions_;
};

/// CAF assembles a message from such parts when it reads one from the network.
class message_part final : public value_holder<message_part, caf::type_erased_value> {
 public:
  using value_holder::value_holder;

  void* get_mutable() override { return value(); }
  const void* get() const override { return value(); }
  caf::rtti_pair type() const override { return {0, functions().type}; }
  caf::error load(caf::deserializer& source) override { return functions().load(source, value()); }
  caf::error save(caf::serializer& sink) const override { return functions().save(sink, value()); }
  std::string stringify() const override { return text(); }
  caf::type_erased_value_ptr copy() const override {
    return caf::type_erased_value_ptr{copy_as<message_part>()};
  }
};

class single_value_message final : public value_holder<single_value_message, caf::detail::message_data> {
 public:
  using value_holder::value_holder;

  using message_data::load;
  using message_data::save;
  using message_data::stringify;

  std::size_t size() const noexcept override { return 1; }
  /// All types that are not built into CAF have the same token.
  std::uint32_t type_token() const noexcept override { return caf::make_type_token<value_functions>(); }
  caf::rtti_pair type(std::size_t) const noexcept override { return {0, functions().type}; }
  void* get_mutable(std::size_t) override { return value(); }
  const void* get(std::size_t) const noexcept override { return value(); }
  caf::error load(std::size_t, caf::deserializer& source) override {
    return functions().load(source, value());
  }
  caf::error save(std::size_t, caf::serializer& sink) const override {
    return functions().save(sink, value());
  }
  std::string stringify(std::size_t) const override { return text(); }
  caf::type_erased_value_ptr copy(std::size_t) const override {
    return caf::type_erased_value_ptr{copy_as<message_part>()};
  }
  message_data* copy() const override { return copy_as<single_value_message>(); }
};

}  // namespace

caf::message message_by_moving(const value_functions& functions, void* value) {
  auto* const data =
      single_value_message::make(functions, [&](void* place) { functions.move(place, value); });
  return caf::message{caf::detail::message_data::cow_ptr{data, false}};
}

void add_value_type(caf::actor_system_config& config, const char* name, const value_functions& functions) {
  const auto create = [&functions] {
    return caf::type_erased_value_ptr{message_part::make(functions, functions.create)};
  };
  config.type_names_by_rtti.emplace(*functions.type, name);
  config.value_factories_by_name.emplace(name, create);
  config.value_factories_by_rtti.emplace(*functions.type, create);
}

}  // namespace bulwark::detail
