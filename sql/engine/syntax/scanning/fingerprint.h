// Fingerprint: what statements have in common that differ only in their numbers, strings and
// parameters, in blanks and comments, and in the case of unquoted words.
#ifndef SQL_ENGINE_SYNTAX_SCANNING_FINGERPRINT_H_
#define SQL_ENGINE_SYNTAX_SCANNING_FINGERPRINT_H_

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

namespace sql::syntax {

struct Fingerprint {
  static constexpr size_t kTextMax = 4096;

  int64_t id = 0;  // A hash of the whole statement. It is the same on every node.
  // The statement with $n for each constant. After kTextMax bytes, it ends in " ...".
  std::string text;
};

// The grammar must have accepted `statement`. Its constants are numbered after its `parameters`.
Fingerprint FingerprintOf(std::string_view statement, int parameters);

}  // namespace sql::syntax

#endif  // SQL_ENGINE_SYNTAX_SCANNING_FINGERPRINT_H_
