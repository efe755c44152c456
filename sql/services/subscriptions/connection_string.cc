#include "sql/services/subscriptions/connection_string.h"

#include <algorithm>
#include <array>
#include <map>
#include <optional>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "runtime/base/status_macros.h"
#include "sql/engine/syntax/scanning/secret_text.h"
#include "sql/engine/types/error.h"

namespace sql::subscriptions {
namespace {

using Keywords = std::map<std::string, std::string>;

absl::Status BadConnectionString(absl::string_view why) {
  return SqlError(sqlstate::kSyntaxError, absl::StrCat("invalid connection string syntax: ", why));
}

absl::StatusOr<std::string> TakeKeywordValue(absl::string_view* text) {
  const bool quoted = absl::ConsumePrefix(text, "'");
  std::string value;
  while (!text->empty()) {
    if (quoted ? text->front() == '\'' : absl::ascii_isspace(text->front())) {
      text->remove_prefix(1);
      return value;
    }
    if (absl::ConsumePrefix(text, "\\") && text->empty()) break;
    value.push_back(text->front());
    text->remove_prefix(1);
  }
  if (quoted) return BadConnectionString("unterminated quoted string");
  return value;
}

absl::StatusOr<Keywords> ReadKeywords(absl::string_view text) {
  Keywords keywords;
  for (text = absl::StripLeadingAsciiWhitespace(text); !text.empty();
       text = absl::StripLeadingAsciiWhitespace(text)) {
    const absl::string_view name = text.substr(0, text.find_first_of("= \t\r\n"));
    text = absl::StripLeadingAsciiWhitespace(text.substr(name.size()));
    // The word may be a part of a password, so the error does not show it.
    if (!absl::ConsumePrefix(&text, "=")) return BadConnectionString("missing \"=\" after a word");
    text = absl::StripLeadingAsciiWhitespace(text);
    ASSIGN_OR_RETURN(keywords[std::string(name)], TakeKeywordValue(&text));
  }
  return keywords;
}

absl::StatusOr<std::string> PercentDecoded(absl::string_view text) {
  std::string decoded;
  for (size_t i = 0; i < text.size(); ++i) {
    if (text[i] != '%') {
      decoded.push_back(text[i]);
      continue;
    }
    const absl::string_view digits = text.substr(i + 1, 2);
    if (digits.size() < 2 || digits == "00" || !std::ranges::all_of(digits, absl::ascii_isxdigit))
      return BadConnectionString("invalid percent-encoded token");
    decoded += absl::HexStringToBytes(digits);
    i += 2;
  }
  return decoded;
}

// Removes the first `separator` and what follows from `text`, and returns what follows.
absl::string_view CutOff(char separator, absl::string_view* text) {
  const std::pair<absl::string_view, absl::string_view> parts =
      absl::StrSplit(*text, absl::MaxSplits(separator, 1));
  *text = parts.first;
  // A missing second part has a null pointer, which StrJoin() would pass to memcpy().
  return parts.second.empty() ? "" : parts.second;
}

// `text` is what follows "postgresql://".
absl::StatusOr<Keywords> ReadUri(absl::string_view text) {
  Keywords keywords;
  if (const size_t at = text.find_first_of("@/"); at < text.size() && text[at] == '@') {
    absl::string_view user = text.substr(0, at);
    ASSIGN_OR_RETURN(keywords["password"], PercentDecoded(CutOff(':', &user)));
    ASSIGN_OR_RETURN(keywords["user"], PercentDecoded(user));
    text.remove_prefix(at + 1);
  }
  const absl::string_view query = CutOff('?', &text);
  ASSIGN_OR_RETURN(keywords["dbname"], PercentDecoded(CutOff('/', &text)));
  std::vector<absl::string_view> hosts;
  std::vector<absl::string_view> ports;
  for (absl::string_view host : absl::StrSplit(text, ',')) {
    const bool bracketed = absl::ConsumePrefix(&host, "[");
    ports.push_back(absl::StripPrefix(CutOff(bracketed ? ']' : ':', &host), ":"));
    hosts.push_back(host);
  }
  ASSIGN_OR_RETURN(keywords["host"], PercentDecoded(absl::StrJoin(hosts, ",")));
  keywords["port"] = absl::StrJoin(ports, ",");
  for (absl::string_view name : absl::StrSplit(query, '&', absl::SkipEmpty())) {
    ASSIGN_OR_RETURN(std::string value, PercentDecoded(CutOff('=', &name)));
    keywords[std::string(name)] = std::move(value);
  }
  return keywords;
}

absl::StatusOr<Keywords> ReadEitherForm(absl::string_view text) {
  const bool is_uri =
      absl::ConsumePrefix(&text, "postgresql://") || absl::ConsumePrefix(&text, "postgres://");
  ASSIGN_OR_RETURN(Keywords keywords, is_uri ? ReadUri(text) : ReadKeywords(text));
  std::erase_if(keywords, [](const auto& keyword) { return keyword.second.empty(); });
  return keywords;
}

// Removes each keyword that it reads, and remembers the first bad value.
class KeywordReader {
 public:
  explicit KeywordReader(Keywords keywords) : rest_(std::move(keywords)) {}

  std::string Text(const std::string& name, const std::string& otherwise = "") {
    const auto taken = rest_.extract(name);
    return taken ? taken.mapped() : otherwise;
  }
  int Number(const std::string& name, int otherwise) {
    return NumberIn(name, Text(name, absl::StrCat(otherwise)), 0, INT32_MAX);
  }
  int NumberIn(const std::string& name, const std::string& text, int min, int max) {
    int number = 0;
    if (!absl::SimpleAtoi(text, &number) || number < min || number > max) Refuse(name);
    return number;
  }
  // Returns the position of the value among `choices`.
  size_t Choice(const std::string& name, const std::vector<std::string>& choices,
                const std::string& otherwise) {
    const auto found = std::ranges::find(choices, Text(name, otherwise));
    if (found == choices.end()) Refuse(name);
    return found == choices.end() ? 0 : static_cast<size_t>(found - choices.begin());
  }
  void Refuse(const std::string& name) {
    status_.Update(BadConnectionString(absl::StrCat("invalid value of \"", name, "\"")));
  }

  absl::Status Finish() const {
    if (rest_.empty()) return status_;
    constexpr std::array kLacking = {"passfile",
                                     "service",
                                     "sslpassword",
                                     "sslcrl",
                                     "sslcrldir",
                                     "sslcompression",
                                     "sslsni",
                                     "requirepeer",
                                     "requiressl",
                                     "krbsrvname",
                                     "gsslib",
                                     "replication",
                                     "client_encoding",
                                     "ssl_min_protocol_version",
                                     "ssl_max_protocol_version"};
    const std::string& name = rest_.begin()->first;
    if (std::ranges::count(kLacking, name) > 0)
      return NotSupported(absl::StrCat("the connection option \"", name, "\""));
    return BadConnectionString(absl::StrCat("invalid connection option \"", name, "\""));
  }

 private:
  Keywords rest_;
  absl::Status status_;
};

std::vector<ConnectionString::Host> ReadHosts(KeywordReader* reader) {
  const std::vector<std::string> names = absl::StrSplit(reader->Text("host"), ',');
  const std::vector<std::string> ports = absl::StrSplit(reader->Text("port"), ',');
  if (ports.size() != 1 && ports.size() != names.size()) reader->Refuse("port");
  std::vector<ConnectionString::Host> hosts;
  for (const std::string& name : names) {
    const std::string& port = ports[hosts.size() % ports.size()];
    const int number = port.empty() ? 5432 : reader->NumberIn("port", port, 1, UINT16_MAX);
    hosts.push_back({name.empty() ? "localhost" : name, static_cast<uint16_t>(number)});
  }
  return hosts;
}

absl::Status ReadTlsKeywords(KeywordReader* reader, ConnectionString* target) {
  using Demand = ConnectionString::Demand;
  constexpr size_t kVerifyCa = 4;
  runtime::DialTls& tls = target->tls;
  tls.authorities_file = reader->Text("sslrootcert");
  tls.certificate_file = reader->Text("sslcert");
  tls.key_file = reader->Text("sslkey");
  // Anybody can get a certificate from a public authority, so only its name proves something.
  const bool is_public = tls.authorities_file == runtime::kSystemAuthorities;
  const size_t mode = reader->Choice(
      "sslmode", {"disable", "allow", "prefer", "require", "verify-ca", "verify-full"},
      is_public ? "verify-full" : "prefer");
  target->encryption = mode < kVerifyCa ? static_cast<Demand>(mode) : Demand::kRequire;
  tls.checks_name = mode > kVerifyCa;
  constexpr std::array kBindings = {Demand::kDisable, Demand::kPrefer, Demand::kRequire};
  target->channel_binding =
      kBindings[reader->Choice("channel_binding", {"disable", "prefer", "require"}, "prefer")];
  if (is_public && !tls.checks_name)
    return BadConnectionString("sslrootcert=system needs sslmode=verify-full");
  if (mode >= kVerifyCa && tls.authorities_file.empty())
    return BadConnectionString(
        "this sslmode needs sslrootcert: a file on each node, or \"system\"");
  if (tls.certificate_file.empty() != tls.key_file.empty())
    return BadConnectionString("sslcert and sslkey need each other");
  if (reader->Choice("gssencmode", {"disable", "prefer", "require"}, "disable") > 1)
    return NotSupported("GSSAPI encryption");
  return absl::OkStatus();
}

}  // namespace

absl::StatusOr<ConnectionString> ConnectionString::Parse(absl::string_view text) {
  ASSIGN_OR_RETURN(Keywords keywords, ReadEitherForm(text));
  if (auto address = keywords.extract("hostaddr")) {
    if (!keywords.emplace("host", address.mapped()).second)
      return NotSupported("the connection option \"hostaddr\" beside \"host\"");
  }
  KeywordReader reader(std::move(keywords));
  ConnectionString target{
      .hosts = ReadHosts(&reader),
      .user = reader.Text("user"),
      .password = reader.Text("password"),
      .database = reader.Text("dbname"),
      .application_name = reader.Text("application_name", reader.Text("fallback_application_name")),
      .options = reader.Text("options")};
  RETURN_IF_ERROR(ReadTlsKeywords(&reader, &target));
  const size_t wanted = reader.Choice(
      "target_session_attrs",
      {"any", "read-write", "primary", "read-only", "standby", "prefer-standby"}, "any");
  if (wanted > 2) return NotSupported("a subscription to a read-only server");
  target.needs_primary = wanted > 0;
  if (const int seconds = reader.Number("connect_timeout", 0); seconds > 0)
    target.connect_timeout = std::chrono::seconds(seconds);
  if (reader.Number("keepalives", 1) == 0) return NotSupported("a connection without keepalives");
  target.keepalive = {.idle_seconds = reader.Number("keepalives_idle", 0),
                      .interval_seconds = reader.Number("keepalives_interval", 0),
                      .probes = reader.Number("keepalives_count", 0),
                      .unanswered_milliseconds = reader.Number("tcp_user_timeout", 0)};
  RETURN_IF_ERROR(reader.Finish());
  return target;
}

std::string WithoutPassword(absl::string_view text) {
  absl::StatusOr<Keywords> keywords = ReadEitherForm(text);
  if (!keywords.ok()) return syntax::kHiddenValue;
  if (!keywords->contains("password")) return std::string(text);
  (*keywords)["password"] = syntax::kHiddenValue;
  std::vector<std::string> parts;
  for (const auto& [name, value] : *keywords) {
    const std::string escaped = absl::StrReplaceAll(value, {{"\\", "\\\\"}, {"'", "\\'"}});
    const char* const quote = std::ranges::any_of(value, absl::ascii_isspace) ? "'" : "";
    parts.push_back(absl::StrCat(name, "=", quote, escaped, quote));
  }
  return absl::StrJoin(parts, " ");
}

}  // namespace sql::subscriptions
