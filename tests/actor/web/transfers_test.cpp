// SPDX-License-Identifier: BSD-3-Clause
// Goal: a form gives the same file however it is cut into pieces, and an exported value is imported
// unchanged.
#include <limits>

#include "frontends/json_text.hpp"
#include "frontends/rest/multipart_reader.hpp"
#include "parts/keys/value_from_json.hpp"
#include "parts/stored_value_json.hpp"
#include "web_cluster.hpp"

namespace web::transfers {

enum class shade : std::int8_t { dark = -1, light };
BULWARK_ENUM(shade, dark, light)

struct label {
  std::string text = "unnamed";
  std::optional<shade> colour{};
};
BULWARK_FIELDS(label)

struct everything {
  std::vector<double> doubles{};
  std::vector<float> floats{};
  std::vector<shade> shades{};
  std::vector<std::variant<std::monostate, std::uint64_t, label>> choices{};
  std::map<std::string, label> by_text{};
  std::map<std::int16_t, bool> by_number{};
  std::set<std::string> texts{};
  std::vector<bool> bits{};
  std::array<std::int8_t, 2> array{};
  std::pair<char, byte_string> pair{};
  std::vector<std::chrono::sys_seconds> times{};
  std::chrono::system_clock::time_point exact_time{};
  std::chrono::microseconds length{};
  std::vector<std::optional<std::optional<int>>> nested{};
};
BULWARK_FIELDS(everything)

namespace {

std::string imported(const std::string& json) {
  return stored_value_from_json(form_of<everything>()->root(), read_json(json));
}

void expect_round_trip(const everything& value) {
  const auto stored = pack(value);
  const auto json = json_text_of(stored_value_as_json(stored, json_fidelity::exact));
  EXPECT_TRUE(imported(json) == stored.bytes) << json;
}

TEST(exported_values, are_imported_with_the_same_bytes) {
  using limits = std::numeric_limits<double>;
  using std::chrono::sys_seconds;
  expect_round_trip({});
  expect_round_trip({.doubles = {0.1, -0.0, 1e300, limits::denorm_min(), limits::infinity(),
                                 -limits::infinity(), limits::quiet_NaN()}});
  expect_round_trip(
      {.floats = {0.1F, std::numeric_limits<float>::max(), -std::numeric_limits<float>::infinity()}});
  expect_round_trip(
      {.shades = {shade::dark, shade{7}}, .choices = {{}, UINT64_MAX, label{"a", shade::light}}});
  expect_round_trip(
      {.by_text = {{"", {}}, {"7", {}}, {"base64", {}}}, .by_number = {{-2, true}, {10, false}}});
  expect_round_trip(
      {.by_text = {{"\xff", {}}}, .texts = {"", {"\0", 1}, "\xc3", "ü"}, .bits = {true, false}});
  expect_round_trip({.array = {-128, 127}, .pair = {'\xe9', {"\xff"}}});
  expect_round_trip({.times = {sys_seconds::min(), sys_seconds{-1s}, sys_seconds::max()},
                     .exact_time = std::chrono::system_clock::time_point::max(),
                     .length = std::chrono::microseconds::min()});
  expect_round_trip({.nested = {std::nullopt, std::optional<int>{}, 1}});
}

TEST(exported_values, get_the_defaults_of_missing_fields) {
  EXPECT_EQ(imported(R"({"by_text": {"a": {}}})"), pack(everything{.by_text = {{"a", {}}}}).bytes);
}

TEST(exported_values, are_refused_with_the_path_of_the_mistake) {
  for (const auto& [json, problem] :
       std::map<std::string, std::string>{{R"({"array": [1, 128]})", "array[1]"},
                                          {R"({"array": [1]})", "2 values"},
                                          {R"({"choices": [{"type": "x"}]})", "choices[0]"},
                                          {R"({"by_number": [[1, true], [1, false]]})", "twice"}})
    EXPECT_THAT([text = json] { imported(text); }, testing::ThrowsMessage<json_mismatch>(HasSubstr(problem)))
        << json;
}

TEST(multipart_forms, give_the_same_file_in_pieces_of_any_size) {
  const std::string content = "\r\n--edg\r\n-\r--edge\n--edge\r\n\r\n--";
  const auto body =
      "preamble\r\n--edge \r\ncontent-disposition: form-data; name=\"a;filename=b\"\r\n\r\nnote\r\n--edge\r\n"
      "Content-Disposition: form-data; name=\"f\"; FILENAME=\"C:\\up\\a;b.txt\"\r\nContent-Type: "
      "text/plain\r\n\r\n" +
      content +
      "\r\n--edge\r\nContent-Disposition: form-data; name=\"g\"; "
      "filename=\"\"\r\n\r\n\r\n--edge--\r\nepilogue";
  for (std::size_t size = 1; size <= body.size(); ++size) {
    auto form = rest::multipart_reader::for_content_type("Multipart/Form-Data; boundary=\"edge\"").value();
    std::string file;
    for (std::size_t offset = 0; offset < body.size(); offset += size)
      file += form.take(body.substr(offset, size));
    form.finish();
    ASSERT_EQ(file, content) << size;
    ASSERT_EQ(form.file()->name + ' ' + form.file()->content_type, "a;b.txt text/plain");
  }
}

}  // namespace

}  // namespace web::transfers
