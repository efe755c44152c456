// Fuzzes the readers of texts that come from users and other programs, and that no session parses
// as SQL: connection strings, the addresses and replies of S3, configuration files, the shell's
// commands, dumps, workload scripts and the control files of extensions. None of these readers does
// any I/O.
#include <cstddef>
#include <cstdint>
#include <string>
#include <tuple>
#include <vector>

#include "absl/strings/match.h"
#include "cli/common/region_flags.h"
#include "cli/config_file.h"
#include "cli/migrate/dump_dialect.h"
#include "cli/shell/command_arguments.h"
#include "cli/shell/statement_splitter.h"
#include "runtime/base/check.h"
#include "runtime/real/objects/bucket_address.h"
#include "runtime/real/objects/bucket_replies.h"
#include "server/monitor/figures.h"
#include "sql/engine/commands/extensions/control_file.h"
#include "sql/engine/history/snapshot_name.h"
#include "sql/engine/syntax/scanning/secret_text.h"
#include "sql/services/audit/audit_record.h"
#include "sql/services/subscriptions/connection_string.h"
#include "tests/fuzz/fuzz_target.h"
#include "workload/sql/script/expression.h"

namespace {

// The text that views show must name the same login, with another password.
void TryAsConnectionString(const std::string& text) {
  using sql::subscriptions::ConnectionString;
  const std::string shown = sql::subscriptions::WithoutPassword(text);
  const absl::StatusOr<ConnectionString> given = ConnectionString::Parse(text);
  if (!given.ok()) return;
  const absl::StatusOr<ConnectionString> again = ConnectionString::Parse(shown);
  CHECK(again.ok()) << shown << ": " << again.status();
  CHECK(!given->hosts.empty() && again->hosts.size() == given->hosts.size()) << shown;
  CHECK(again->user == given->user && again->database == given->database) << shown;
  CHECK(again->password == (given->password.empty() ? "" : sql::syntax::kHiddenValue)) << shown;
}

void TryAsBucketText(const std::string& text) {
  std::ignore = real::ParseBucketAddress({text, "id", "secret"});
  CHECK(!real::RefusalOf({400, text, text}, /*key_may_change=*/false).ok());
  real::BucketListing listing("a/");
  if (!listing.AddPage(text).ok()) return;
  for (const runtime::ListedFile& file : listing.files())
    CHECK(!file.name.empty() && !absl::StrContains(file.name, '/')) << file.name;
  // A store that repeats a page must not keep the reader busy for ever.
  CHECK(listing.done() || !listing.AddPage(text).ok()) << listing.Query();
}

void TryAsScript(const std::string& text) {
  using Found = cli::StatementSplitter::Found;
  cli::StatementSplitter splitter;
  splitter.Feed(text.substr(0, text.find('\n')));
  std::vector<std::string> statements;
  while (splitter.Next(nullptr) == Found::kStatement) statements.push_back(splitter.Take());
  std::vector<std::string> remarks;
  cli::AdaptDump(&statements, &remarks);
  // Without variables, a text in back quotes runs no program.
  absl::string_view line = text;
  std::ignore = cli::TakeArguments(&line, nullptr, /*allows_pipe=*/true);
  std::ignore = cli::ParseCopyCommand(text);
  std::ignore = workload::script::ParseExpression(text);
}

void TryAsConfig(const std::string& text) {
  using enum cli::ConfigType;
  const cli::ConfigKeys keys = {{"data", kPath},      {"cache", kInteger}, {"join", kList},
                                {"sql", kTextOrList}, {"zone", kText},     {"quiet", kBoolean}};
  std::ignore = cli::ParseConfig("node.toml", text, keys);
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const std::string text(data, data + size);
  TryAsConnectionString(text);
  TryAsBucketText(text);
  TryAsScript(text);
  TryAsConfig(text);
  sql::ExtensionControl control;
  std::ignore = sql::ParseControlFile("a.control", text, &control);
  std::ignore = cli::ParseRoundTrips(text);
  std::ignore = server::ParseMetrics(text);
  std::ignore = sql::ParseSnapshotName(text);
  sql::AuditRecord{.event = "statement", .statement = text, .detail = text}.Trim();
  return 0;
}
