#include "sql/engine/frame/shared/long_texts.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "absl/cleanup/cleanup.h"
#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "runtime/admission/memory_gauge.h"
#include "runtime/base/status_macros.h"
#include "runtime/tasks/interrupt.h"
#include "runtime/world/blocking.h"
#include "sql/engine/syntax/parse.h"
#include "sql/engine/types/error.h"
#include "sql/engine/types/memory_error.h"

namespace sql {

using runtime::Task;

namespace {

// Texts up to this size are parsed whatever the workspace holds.
constexpr size_t kUnreservedText = 8 << 20;

// Returns the length of the string, quoted name or comment at `at`, or 0 if none begins there.
size_t LengthOfQuoted(absl::string_view text, size_t at) {
  const absl::string_view rest = text.substr(at);
  const auto through = [rest](absl::string_view end, size_t from) {
    const size_t found = rest.find(end, from);
    return found == absl::string_view::npos ? rest.size() : found + end.size();
  };
  const char before = at > 0 ? text[at - 1] : ' ';
  if (rest[0] == '\'' && absl::ascii_tolower(static_cast<unsigned char>(before)) == 'e') {
    size_t end = 1;
    while (end < rest.size() && rest[end] != '\'') end += rest[end] == '\\' ? 2 : 1;
    return std::min(end + 1, rest.size());
  }
  if (rest[0] == '\'' || rest[0] == '"') return through(rest.substr(0, 1), 1);
  if (absl::StartsWith(rest, "--")) return through("\n", 2);
  if (absl::StartsWith(rest, "/*")) return through("*/", 2);
  const auto is_of_name = [](unsigned char c) { return absl::ascii_isalnum(c) || c == '_'; };
  if (rest[0] != '$' || is_of_name(before)) return 0;
  size_t tag = 1;
  while (tag < rest.size() && is_of_name(rest[tag])) ++tag;
  return tag < rest.size() && rest[tag] == '$' ? through(rest.substr(0, tag + 1), tag + 1) : 0;
}

// The parser copies a string literal several times, and makes tree nodes of all other text.
size_t EstimateParserMemory(const std::string& text) {
  constexpr size_t kPerQuotedByte = 8;
  constexpr size_t kPerOtherByte = 60;
  size_t bytes = 0;
  for (size_t at = 0; at < text.size();) {
    const size_t quoted = LengthOfQuoted(text, at);
    bytes += kPerOtherByte + (kPerQuotedByte * quoted);
    at += std::max<size_t>(quoted, 1);
  }
  return bytes;
}

LongTexts::Parsed ParseWithin(Workspace* workspace, const std::string& text) {
  RETURN_IF_ERROR(runtime::CheckInterrupt());
  const bool reserves =
      workspace != nullptr && text.size() > kUnreservedText && text.size() <= syntax::kTextMax;
  const size_t bytes = text.size() <= syntax::kTextMax ? EstimateParserMemory(text) : 0;
  if (reserves && !workspace->Reserve(bytes)) {
    return SqlError(
        {.sqlstate = sqlstate::kOutOfMemory,
         .message = "out of memory",
         .detail = absl::StrCat("Parsing the statement needs about ", bytes >> 20, " MB."),
         .hint = "Load many rows with COPY or with several statements, or raise --sql-memory."});
  }
  const absl::Cleanup release = [&] {
    if (reserves) workspace->Release(bytes);
  };
  runtime::MemoryGauge* const gauge = runtime::MemoryGauge::Current();
  runtime::MemoryClaim trees;
  if (gauge != nullptr && !trees.Try(gauge, runtime::MemoryPurpose::kValue, bytes))
    return NodeOutOfMemory();
  ASSIGN_OR_RETURN(std::vector<syntax::Statement> statements, syntax::Parse(text));
  RETURN_IF_ERROR(runtime::CheckInterrupt());  // Frees an unwanted tree on this thread.
  return MakeParsedText(std::move(statements), &text);
}

}  // namespace

Task<LongTexts::Parsed> LongTexts::Parse(std::string text) {
  const auto job = std::make_shared<Job>();
  parsing_.Spawn(Run(std::move(text), job));
  if (absl::Status waited = co_await job->ended.Wait(); !waited.ok()) {
    job->scope.Cancel();
    co_return waited;
  }
  co_return std::move(job->result);
}

Task<void> LongTexts::Run(std::string text, std::shared_ptr<Job> job) {
  auto parse = [workspace = workspace_, text = std::move(text)] {
    return ParseWithin(workspace, text);
  };
  job->result = co_await runtime::Under(
      &job->scope,
      runtime::RunBlocking(&world_.blocking(), std::move(parse), runtime::Blocks::kForClient));
  job->ended.Set();
}

}  // namespace sql
