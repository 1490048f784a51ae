// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <functional>
#include <map>

#include "backups/archive/sealed_store.hpp"
#include "scratch_directory.hpp"

namespace bulwark::backups {

/// Keeps objects in memory. `before_call` may throw, or let time pass.
struct memory_store final : object_store {
  void put(const std::string& name, const std::string& content) override {
    before_call("put " + name);
    objects[name] = content;
    after_put(name);
  }
  std::optional<std::string> get(const std::string& name) override {
    before_call("get " + name);
    return objects.contains(name) ? std::optional{objects.at(name)} : std::nullopt;
  }
  std::vector<listed_object> list(const std::string& folder) override {
    before_call("list " + folder);
    std::vector<listed_object> found;
    for (const auto& [name, content] : objects)
      if (name.starts_with(folder)) found.push_back({name, content.size()});
    return found;
  }
  void remove(const std::string& name) override {
    before_call("remove " + name);
    objects.erase(name);
  }

  std::map<std::string, std::string> objects;
  std::function<void(const std::string&)> before_call = [](const std::string&) {}, after_put = before_call;
};

inline archive_key new_key() {
  const test::scratch folder;
  create_key_file(folder.path() / "key");
  return archive_key{folder.path() / "key"};
}

}  // namespace bulwark::backups
