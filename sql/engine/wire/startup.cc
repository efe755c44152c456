#include "sql/engine/wire/startup.h"

#include <algorithm>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/strip.h"
#include "runtime/base/status_macros.h"
#include "sql/engine/types/error.h"
#include "sql/engine/types/text/utf8.h"

namespace sql::wire {
namespace {

using runtime::Task;
using Parameters = std::vector<std::pair<std::string, std::string>>;

constexpr uint32_t kVersion = 3 << 16;

// The prefix of protocol options. The server supports none of them.
constexpr char kProtocolOption[] = "_pq_.";

std::vector<std::string> SplitAtBlanks(absl::string_view text) {
  std::vector<std::string> words;
  bool in_word = false;
  for (size_t i = 0; i < text.size(); ++i) {
    if (text[i] == ' ' || text[i] == '\t' || text[i] == '\n') {
      in_word = false;
      continue;
    }
    if (!in_word) words.emplace_back();
    in_word = true;
    if (text[i] == '\\' && i + 1 < text.size()) ++i;
    words.back().push_back(text[i]);
  }
  return words;
}

absl::Status CheckVersion(uint32_t version) {
  if (version >> 16 == kVersion >> 16) return absl::OkStatus();
  return SqlError(sqlstate::kFeatureNotSupported,
                  absl::StrCat("unsupported frontend protocol ", version >> 16, ".",
                               version & 0xffff, ": server supports 3.0 to 3.0"));
}

// Sends NegotiateProtocolVersion if the client asks for a newer version or for protocol options.
void Negotiate(const StartupPacket& packet, ServerMessages* out) {
  std::vector<std::string> unknown;
  for (const auto& [name, value] : packet.parameters) {
    if (absl::StartsWith(name, kProtocolOption)) unknown.push_back(name);
  }
  if (packet.code > kVersion || !unknown.empty()) out->NegotiateProtocolVersion(kVersion, unknown);
}

absl::StatusOr<SessionOptions> OptionsOf(const Parameters& parameters) {
  SessionOptions options{.user = "", .database = ""};
  for (const auto& [name, value] : parameters) {
    RETURN_IF_ERROR(CheckText(value));
    if (name == "user") {
      options.user = value;
    } else if (name == "database") {
      options.database = value;
    } else if (name == "application_name") {
      options.application_name = value;
    } else if (name == "options") {
      ASSIGN_OR_RETURN(const Parameters more, ParseOptions(value));
      options.settings.insert(options.settings.end(), more.begin(), more.end());
    } else if (name == "replication") {
      if (value == "false" || value == "off" || value == "no" || value == "0") continue;
      if (value != "database") return NotSupported("physical replication");
      options.replication = true;
    } else if (!absl::StartsWith(name, kProtocolOption)) {
      options.settings.emplace_back(name, value);
    }
  }
  if (options.user.empty()) {
    return SqlError(sqlstate::kInvalidAuthorization,
                    "no PostgreSQL user name specified in startup packet");
  }
  if (options.database.empty()) options.database = options.user;
  return options;
}

}  // namespace

absl::StatusOr<Parameters> ParseOptions(absl::string_view options) {
  Parameters settings;
  const std::vector<std::string> words = SplitAtBlanks(options);
  for (size_t i = 0; i < words.size(); ++i) {
    absl::string_view word = words[i];
    if (word == "-c" && i + 1 < words.size()) {
      word = words[++i];
    } else if (!absl::ConsumePrefix(&word, "-c") && !absl::ConsumePrefix(&word, "--")) {
      return SqlError(sqlstate::kSyntaxError,
                      absl::StrCat("invalid command-line argument for server process: ", word));
    }
    const size_t equals = word.find('=');
    if (equals == absl::string_view::npos) {
      return SqlError(sqlstate::kSyntaxError, absl::StrCat("-c ", word, " requires a value"));
    }
    // A dash stands for an underscore: --statement-timeout.
    settings.emplace_back(absl::StrReplaceAll(word.substr(0, equals), {{"-", "_"}}),
                          word.substr(equals + 1));
  }
  return settings;
}

Task<absl::StatusOr<std::variant<SessionOptions, CancelRequest>>> ReceiveStartup(
    ClientChannel* channel) {
  // A client may request each kind of encryption only once.
  bool asked_for_tls = false;
  bool asked_for_gss = false;
  while (true) {
    CO_ASSIGN_OR_RETURN(const StartupPacket packet, co_await channel->NextStartupPacket());
    if (packet.code == kCancelRequestCode) {
      co_return CancelRequest{packet.process_id, packet.secret_key};
    }
    if (packet.code == kSslRequestCode && !std::exchange(asked_for_tls, true)) {
      const bool can = channel->stream().can_start_tls();
      CO_RETURN_IF_ERROR(co_await (can ? channel->StartTls() : channel->Decline()));
      continue;
    }
    if (packet.code == kGssEncRequestCode && !std::exchange(asked_for_gss, true)) {
      CO_RETURN_IF_ERROR(co_await channel->Decline());
      continue;
    }
    CO_RETURN_IF_ERROR(CheckVersion(packet.code));
    Negotiate(packet, &channel->out());
    CO_ASSIGN_OR_RETURN(SessionOptions options, OptionsOf(packet.parameters));
    co_return std::move(options);
  }
}

}  // namespace sql::wire
