// Splits SQL text into tokens with PostgreSQL's scanner.
#ifndef SQL_ENGINE_SYNTAX_SCANNING_TOKENS_H_
#define SQL_ENGINE_SYNTAX_SCANNING_TOKENS_H_

#include <pg_query/pg_query.pb-c.h>

#include <cstddef>
#include <string>
#include <vector>

#include "absl/status/statusor.h"

namespace sql::syntax {

struct SourceToken {
  PgQuery__Token kind;
  size_t begin;  // Byte offsets in the text.
  size_t end;
  PgQuery__KeywordKind keyword = PG_QUERY__KEYWORD_KIND__NO_KEYWORD;
};

// Omits comments.
absl::StatusOr<std::vector<SourceToken>> Tokenize(const std::string& text);

}  // namespace sql::syntax

#endif  // SQL_ENGINE_SYNTAX_SCANNING_TOKENS_H_
