// Applies the setting quote_all_identifiers to the functions that print names.
#ifndef SQL_ENGINE_EXPRESSION_FUNCTIONS_TEXTS_NAME_QUOTING_H_
#define SQL_ENGINE_EXPRESSION_FUNCTIONS_TEXTS_NAME_QUOTING_H_

#include "absl/status/status.h"
#include "sql/engine/expression/evaluate.h"
#include "sql/engine/expression/function.h"
#include "sql/engine/expression/wrap.h"
#include "sql/engine/print/names.h"

namespace sql {

// `session` may be null.
inline bool QuotesAllNames(const SessionFacts* session) {
  return session != nullptr && session->Setting("quote_all_identifiers") == "on";
}

// Like Wrap(), for a stable function whose names follow the setting.
template <auto kFunction>
absl::Status WrapPrinter(const Function& self, Arguments arguments, const Evaluation& in,
                         Datum* result) {
  const NameQuoting quoting(QuotesAllNames(in.session));
  return Wrap<kFunction>(self, arguments, in, result);
}

}  // namespace sql

#endif  // SQL_ENGINE_EXPRESSION_FUNCTIONS_TEXTS_NAME_QUOTING_H_
