#include "sql/engine/syntax/scanning/tokens.h"

#include <pg_query.h>

#include <cstdint>

#include "absl/cleanup/cleanup.h"
#include "sql/engine/syntax/scanning/pg_tree.h"
#include "sql/engine/types/error.h"

namespace sql::syntax {

absl::StatusOr<std::vector<SourceToken>> Tokenize(const std::string& text) {
  const PgQueryScanResult result = pg_query_scan(text.c_str());
  const absl::Cleanup free = [&result] { pg_query_free_scan_result(result); };
  if (result.error != nullptr) return SqlError(sqlstate::kSyntaxError, result.error->message);
  Arena arena;
  const PgQuery__ScanResult* const scanned = pg_query__scan_result__unpack(
      arena.allocator(), result.pbuf.len,
      reinterpret_cast<const uint8_t*>(result.pbuf.data));  // NOLINT: its own bytes.
  if (scanned == nullptr)
    return SqlError(sqlstate::kInternalError, "the scanner's tokens cannot be read");
  std::vector<SourceToken> tokens;
  for (const PgQuery__ScanToken* token : absl::MakeSpan(scanned->tokens, scanned->n_tokens)) {
    if (token->token == PG_QUERY__TOKEN__SQL_COMMENT || token->token == PG_QUERY__TOKEN__C_COMMENT)
      continue;
    tokens.push_back({token->token, static_cast<size_t>(token->start),
                      static_cast<size_t>(token->end), token->keyword_kind});
  }
  return tokens;
}

}  // namespace sql::syntax
