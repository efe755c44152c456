#include "cli/config_file.h"

// Use the shared library instead of compiling the parser.
#define TOML_HEADER_ONLY 0
#define TOML_SHARED_LIB 1
#include <toml++/toml.h>

#include <algorithm>
#include <cerrno>
#include <cstdlib>
#include <cstring>
#include <filesystem>
#include <fstream>
#include <optional>
#include <string_view>
#include <system_error>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "runtime/base/edit_distance.h"
#include "runtime/base/status_macros.h"
#include "workload/checker/utf8.h"

namespace cli {
namespace {

constexpr size_t kConfigBytesMax = size_t{1} << 20;

struct TomlError {
  size_t line = 0;
  std::string description;
};

std::optional<toml::table> ParseToml(const std::string& text, TomlError* error = nullptr) {
  try {
    return toml::parse(std::string_view(text), std::string_view());
  } catch (const toml::parse_error& failure) {
    if (error != nullptr) *error = {failure.source().begin.line, failure.what()};
    return std::nullopt;
  }
}

// --- Lines that are not TOML ---

// Returns the part of a line before its comment. A '#' within a word or quotes begins none.
std::string BeforeComment(const std::string& line) {
  char quote = 0;
  for (size_t i = 0; i < line.size(); ++i) {
    const char c = line[i];
    if (quote != 0) {
      if (c == quote) quote = 0;
    } else if (c == '"' || c == '\'') {
      quote = c;
    } else if (c == '#' && (i == 0 || absl::StrContains(" \t\"']", line[i - 1]))) {
      return line.substr(0, i);
    }
  }
  return line;
}

// Whether a text without quotes can mean only itself. Typographic quotes and a final semicolon
// rule that out.
bool IsPlainWord(absl::string_view word) {
  for (const char* const mark : {"“", "”", "„", "‘", "’", "‚", "«", "»", "´", "\u00A0"}) {
    if (absl::StrContains(word, mark)) return false;
  }
  return !word.empty() && word.find_first_of("\"'`#,{}") == absl::string_view::npos &&
         word.front() != '=' && word.back() != ';';
}

// Splits a value such as `a`, `a b`, `"a", b` or `[a b, c]` into the texts that it lists.
std::optional<std::vector<std::string>> SplitLooseValue(absl::string_view value) {
  const bool bracketed = absl::ConsumePrefix(&value, "[");
  if (bracketed && !absl::ConsumeSuffix(&value, "]")) return std::nullopt;
  const absl::string_view separators = bracketed || absl::StrContains(value, ',') ? "," : " \t";
  std::vector<std::string> words;
  while (!(value = absl::StripAsciiWhitespace(value)).empty()) {
    size_t end = std::min(value.find_first_of(separators), value.size());
    absl::string_view word = absl::StripAsciiWhitespace(value.substr(0, end));
    if (value[0] == '"' || value[0] == '\'') {
      const size_t close = value.find(value[0], 1);
      if (close == absl::string_view::npos) return std::nullopt;
      word = value.substr(1, close - 1);
      end = std::min(value.find_first_of(separators, close), value.size());
      const absl::string_view after = value.substr(close + 1, end - close - 1);
      if (!absl::StripAsciiWhitespace(after).empty() || absl::StrContains(word, '\\')) {
        return std::nullopt;
      }
    } else if (!IsPlainWord(word)) {
      return std::nullopt;
    }
    words.emplace_back(word);
    value.remove_prefix(std::min(end + 1, value.size()));
  }
  return words;
}

// Returns the key that a line sets, or "" if the line does not begin with a key.
std::string KeyOfLine(const std::string& line) {
  const std::string code = BeforeComment(line);
  const std::optional<toml::table> table = ParseToml(code.substr(0, code.find('=')) + " = 0");
  return table && table->size() == 1 ? std::string(table->begin()->first.str()) : "";
}

// --- The reader ---

bool IsList(ConfigType type) {
  return type == ConfigType::kList || type == ConfigType::kTextOrList;
}

class ConfigReader {
 public:
  ConfigReader(const std::string& path, absl::string_view text, const ConfigKeys* keys)
      : path_(path),
        keys_(*keys),
        lines_(absl::StrSplit(absl::StripPrefix(text, "\xEF\xBB\xBF"), '\n')) {}

  absl::StatusOr<Config> Read() {
    RETURN_IF_ERROR(CheckEncoding());
    TomlError error;
    std::optional<toml::table> table;
    while (!(table = ParseToml(Before(lines_.size() + 1), &error))) RETURN_IF_ERROR(Mend(error));
    std::map<std::string, size_t> first_lines;
    for (const Entry& entry : EntriesOf(*table)) {
      const auto [first, is_new] = first_lines.emplace(entry.key, entry.line);
      if (!is_new) return Repeated(entry.key, first->second, entry.line);
      RETURN_IF_ERROR(Take(entry));
    }
    for (const auto& [line, warning] : warnings_) config_.warnings.push_back(At(line, warning));
    return std::move(config_);
  }

 private:
  struct Entry {
    std::string key;
    size_t line;
    const toml::node* value;
  };

  std::string At(size_t line, absl::string_view what) const {
    return absl::StrCat(ConfigPlace(path_, line), ": ", what);
  }
  absl::Status Error(size_t line, absl::string_view what) const {
    return absl::InvalidArgumentError(At(line, what));
  }
  absl::Status Repeated(const std::string& key, size_t first, size_t again) const {
    return Error(again, absl::StrCat("'", key, "' is already set in line ", first));
  }
  // A line keeps its first warning.
  void Warn(size_t line, std::string what) { warnings_.emplace(line, std::move(what)); }

  // Returns the text above a line. Lines are numbered from 1.
  std::string Before(size_t line) const {
    std::string text;
    for (size_t i = 0; i + 1 < line; ++i) absl::StrAppend(&text, lines_[i], "\n");
    return text;
  }

  absl::Status CheckEncoding() {
    for (size_t line = 1; line <= lines_.size(); ++line) {
      std::string& text = lines_[line - 1];
      text.resize(text.find_last_not_of('\r') + 1);
      if (checker::FindInvalidUtf8(text) == absl::string_view::npos) continue;
      text = absl::StartsWith(absl::StripAsciiWhitespace(text), ";") ? "" : BeforeComment(text);
      if (checker::FindInvalidUtf8(text) != absl::string_view::npos) {
        return Error(line, "the text is not UTF-8");
      }
      Warn(line, "the comment is not UTF-8");
    }
    return absl::OkStatus();
  }

  // Returns the settings in the order of the file. Those in [default] count as top-level.
  std::vector<Entry> EntriesOf(const toml::table& table) {
    std::vector<Entry> entries;
    const auto add = [&entries](const toml::key& key, const toml::node& value) {
      entries.push_back({std::string(key.str()), key.source().begin.line, &value});
    };
    for (const auto& [key, value] : table) {
      if (!value.is_table() || absl::AsciiStrToLower(std::string(key.str())) != "default") {
        add(key, value);
        continue;
      }
      Warn(key.source().begin.line, "remove the section header");
      for (const auto& [inner_key, inner] : *value.as_table()) add(inner_key, inner);
    }
    std::ranges::sort(entries, {}, &Entry::line);
    return entries;
  }

  // Rewrites the setting in which the library found `error` as TOML, or else explains the error.
  absl::Status Mend(const TomlError& error) {
    const size_t found = std::clamp<size_t>(error.line, 1, lines_.size());
    size_t line = found;
    std::optional<toml::table> above;
    while (!(above = ParseToml(Before(line)))) --line;
    const std::string key = KeyOfLine(lines_[line - 1]);
    for (const Entry& earlier : EntriesOf(*above)) {
      if (earlier.key == key && !earlier.value->is_table())
        return Repeated(key, earlier.line, line);
    }
    if (!key.empty() && !keys_.contains(key)) return Unknown(key, line);
    // Each line is rewritten at most once, so the caller's loop ends.
    if (line > rewritten_ && Rewrite(key, line)) {
      rewritten_ = line;
      return absl::OkStatus();
    }
    const std::string where = found == line ? "" : absl::StrCat(" (in line ", found, ")");
    const std::string what = key.empty() ? "this" : absl::StrCat("the value of '", key, "'");
    return Error(line, absl::StrCat(what, " is not valid TOML", where, ": ",
                                    absl::StripPrefix(error.description, "Error ")));
  }

  bool Rewrite(const std::string& key, size_t line) {
    std::string& text = lines_[line - 1];
    if (absl::StartsWith(absl::StripAsciiWhitespace(text), ";")) {
      text.clear();
      Warn(line, "begin a comment with #");
      return true;
    }
    if (key.empty()) return false;
    const std::optional<std::string> value = LooseValue(keys_.at(key), line);
    if (!value) return false;
    text = absl::StrCat(key, " = ", *value);
    Warn(line, absl::StrCat("this is not TOML; write ", key, " = ", Example(keys_.at(key))));
    return true;
  }

  static const char* Example(ConfigType type) {
    if (type == ConfigType::kBoolean) return "true or false";
    if (type == ConfigType::kInteger) return "a number";
    return type == ConfigType::kList ? R"(["...", "..."])" : R"("...")";
  }

  // Returns the TOML form of the value that begins in `line`, and clears its further lines.
  std::optional<std::string> LooseValue(ConfigType type, size_t line) {
    const std::string code = BeforeComment(lines_[line - 1]);
    const size_t equals = code.find('=');
    const bool any = type == ConfigType::kOverridden;
    if (equals == std::string::npos) {
      return type == ConfigType::kBoolean || any ? std::optional<std::string>("true")
                                                 : std::nullopt;
    }
    std::string value(absl::StripAsciiWhitespace(code.substr(equals + 1)));
    while (absl::StartsWith(value, "[") && absl::EndsWith(value, ",") && line < lines_.size()) {
      const std::string next = BeforeComment(std::exchange(lines_[line++], ""));
      absl::StrAppend(&value, absl::StripAsciiWhitespace(next));
    }
    std::optional<std::vector<std::string>> words = SplitLooseValue(value);
    if (!words || words->empty() || (words->size() > 1 && !IsList(type) && !any)) return {};
    if (type == ConfigType::kInteger && absl::StartsWith(value, "0")) return {};  // Maybe octal.
    for (std::string& word : *words) {
      word = absl::StrCat("\"", absl::StrReplaceAll(word, {{"\\", "\\\\"}, {"\"", "\\\""}}), "\"");
    }
    return words->size() == 1 ? words->front() : absl::StrCat("[", absl::StrJoin(*words, ","), "]");
  }

  absl::Status Unknown(const std::string& key, size_t line) const {
    const std::string plain =
        absl::StrReplaceAll(absl::AsciiStrToLower(absl::StripPrefix(key, "--")), {{"_", "-"}});
    std::string nearest;
    size_t least = plain.size() > 4 ? 3 : 2;
    for (const auto& [known, type] : keys_) {
      size_t distance = runtime::EditDistance(plain, known, least);
      if (absl::StartsWith(plain, known + "-")) distance = std::min<size_t>(distance, 2);
      if (distance >= least) continue;
      least = distance;
      nearest = known;
    }
    return Error(line, absl::StrCat("there is no setting '", key, "'",
                                    nearest.empty() ? "" : "; did you mean " + nearest + "?"));
  }

  // Returns a string's value, and any other scalar as it is written: 1.10 is not 1.1.
  std::optional<std::string> TextOf(const toml::node& value) const {
    if (value.is_string()) return value.as_string()->get();
    if (!value.is_value()) return std::nullopt;
    const toml::source_position begin = value.source().begin;
    absl::string_view rest = lines_.at(begin.line - 1);
    for (size_t column = 1; column < begin.column && !rest.empty(); ++column) {
      do rest.remove_prefix(1);
      while (!rest.empty() && (static_cast<unsigned char>(rest[0]) & 0xc0) == 0x80);
    }
    return std::string(absl::StripAsciiWhitespace(rest.substr(0, rest.find_first_of(",]#"))));
  }

  static bool HasType(const toml::node& value, ConfigType type) {
    if (type == ConfigType::kInteger) return value.is_integer();
    if (type == ConfigType::kBoolean) return value.is_boolean();
    if (!value.is_array()) return value.is_string() && type != ConfigType::kList;
    const auto is_string = [](const toml::node& element) { return element.is_string(); };
    return IsList(type) &&
           std::all_of(value.as_array()->begin(), value.as_array()->end(), is_string);
  }

  absl::Status Take(const Entry& entry) {
    const toml::node& value = *entry.value;
    if (value.is_table() || value.is_array_of_tables()) {
      return Error(entry.line, absl::StrCat("there is no section [", entry.key,
                                            "]: write all settings at the top level"));
    }
    if (!keys_.contains(entry.key)) return Unknown(entry.key, entry.line);
    const ConfigType type = keys_.at(entry.key);
    if (type == ConfigType::kOverridden) return absl::OkStatus();
    const std::string advice = absl::StrCat("write ", entry.key, " = ", Example(type));
    absl::Status wrong =
        Error(entry.line, absl::StrCat("'", entry.key, "' has the wrong type; ", advice));
    std::vector<const toml::node*> elements = {&value};
    if (value.is_array()) {
      elements.clear();
      for (const toml::node& element : *value.as_array()) elements.push_back(&element);
    }
    if (elements.size() != 1 && !IsList(type)) return wrong;
    ConfigSetting setting{.key = entry.key, .line = entry.line, .is_string = value.is_string()};
    for (const toml::node* const element : elements) {
      std::optional<std::string> text = TextOf(*element);
      if (type == ConfigType::kInteger && element->is_integer()) {
        text = absl::StrCat(element->as_integer()->get());
      }
      if (!text ||
          (text->empty() && (type == ConfigType::kInteger || type == ConfigType::kBoolean))) {
        return wrong;
      }
      if (absl::StrContains(*text, '\0')) return Error(entry.line, "the value has a NUL character");
      if (type == ConfigType::kPath) RETURN_IF_ERROR(ExpandHome(entry.line, &*text));
      setting.values.push_back(*std::move(text));
    }
    if (!HasType(value, type)) Warn(entry.line, advice);
    config_.settings.push_back(std::move(setting));
    return absl::OkStatus();
  }

  absl::Status ExpandHome(size_t line, std::string* path) const {
    if (!absl::StartsWith(*path, "~")) return absl::OkStatus();
    const absl::string_view home = absl::NullSafeStringView(std::getenv("HOME"));
    if (home.empty() || (*path != "~" && !absl::StartsWith(*path, "~/"))) {
      return Error(line, absl::StrCat("cannot expand the ~ in ", *path, ": write the full path"));
    }
    *path = absl::StrCat(home, path->substr(1));
    return absl::OkStatus();
  }

  const std::string path_;
  const ConfigKeys& keys_;
  std::vector<std::string> lines_;
  size_t rewritten_ = 0;  // The last line that Rewrite() has changed.
  std::map<size_t, std::string> warnings_;
  Config config_;
};

}  // namespace

absl::StatusOr<std::string> ReadConfigText(const std::string& path) {
  std::ifstream file(path, std::ios::binary);
  std::string text(kConfigBytesMax + 1, '\0');
  if (file.is_open()) file.read(text.data(), static_cast<std::streamsize>(text.size()));
  if (!file.is_open() || file.bad()) {
    return absl::InvalidArgumentError(
        errno == EISDIR ? absl::StrCat("--config ", path, " is a directory, not a file")
                        : absl::StrCat("cannot read ", path, ": ", std::strerror(errno)));
  }
  text.resize(static_cast<size_t>(file.gcount()));
  if (text.size() <= kConfigBytesMax) return text;
  return absl::InvalidArgumentError(absl::StrCat("--config ", path, " is larger than 1 MiB"));
}

bool ConfigHasChanged(const std::string& path, const std::string& text) {
  std::error_code ignored;
  return std::filesystem::is_regular_file(path, ignored) &&
         ReadConfigText(path).value_or("") != text;
}

absl::StatusOr<Config> ParseConfig(const std::string& path, const std::string& text,
                                   const ConfigKeys& keys) {
  return ConfigReader(path, text, &keys).Read();
}

std::string ConfigPlace(const std::string& path, size_t line) {
  return absl::StrCat(path, ", line ", line);
}

}  // namespace cli
