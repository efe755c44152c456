// The syntax tree of a regular expression, and its parser. The syntax and the rules of greediness
// are those of PostgreSQL's manual, section 9.7.3.
#ifndef SQL_ENGINE_EXPRESSION_PATTERNS_REGEX_PATTERN_H_
#define SQL_ENGINE_EXPRESSION_PATTERNS_REGEX_PATTERN_H_

#include <cstddef>
#include <cstdint>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "sql/engine/expression/letters.h"

namespace sql::regex {

// A pattern that starts with this mark has the letters, digits and spaces of ASCII only. No text
// can start with it, because it is not UTF-8.
inline constexpr absl::string_view kAsciiLettersMark = "\xFF";

struct CharacterSet {
  std::vector<std::pair<char32_t, char32_t>> ranges = {};
  // A class paired with false means its complement, as in \W.
  std::vector<std::pair<CharacterClass, bool>> classes = {};
  bool negated = false;
  bool any_case = false;
  bool ascii_letters = false;  // A kConstraint node has it too, for the edges of words.

  bool Contains(char32_t character) const;
};

// A condition on the two characters around a position.
enum class Constraint : uint8_t {
  kTextBegin,
  kTextEnd,
  kLineBegin,
  kLineEnd,
  kWordBegin,
  kWordEnd,
  kWordEdge,
  kNoWordEdge
};

enum class Greed : uint8_t { kNone, kLongest, kShortest };

inline constexpr int kUnbounded = -1;

struct Node {
  enum class Kind : uint8_t {
    kCharacter,
    kConstraint,
    kSequence,
    kChoice,
    kRepeat,
    kCapture,
    // Its child matches all text before a position, or all text after it, if the test holds there.
    kLookaround,
    // Its child is the group's pattern without constraints, so it matches more than the reference.
    kBackReference,
  };

  Kind kind = Kind::kSequence;
  std::vector<Node> children = {};
  CharacterSet characters = {};                    // The characters that a kCharacter node matches.
  Constraint constraint = Constraint::kTextBegin;  // The condition that a kConstraint node tests.
  int min = 0;                                     // The minimum count of a kRepeat node.
  int max = 0;                                     // A kRepeat's maximum count, or kUnbounded.
  size_t group = 0;                                // From 1, for kCapture and kBackReference.
  size_t look = 0;      // The number of a kLookaround, from 0. Inner ones come first.
  bool behind = false;  // A kLookaround tests the text before the position.
  bool negated = false;

  size_t id = 0;  // Identifies the node in the cache of automata.
  Greed greed = Greed::kNone;
  bool mixed = false;     // The subtree has both greedy and non-greedy parts.
  bool captures = false;  // The subtree has a kCapture or a kBackReference.
  bool refers = false;    // The subtree has a kBackReference.
  size_t size = 1;        // The number of nodes with all repetitions written out.
};

struct Pattern {
  Node root;
  size_t groups = 0;
  bool any_case = false;
  bool ascii_letters = false;
};

// A text, and for each lookaround of the pattern the positions at which it holds.
struct Subject {
  absl::string_view text;
  std::vector<std::vector<bool>> lookarounds = {};
};

// An automaton gets the results of all lookarounds at a position as the bits of one number.
inline constexpr size_t kLookaroundsMax = 64;

// `flags` are the option letters of the regexp functions. Errors: 22023 for an unknown flag, 2201B
// for an invalid or too complex pattern, 0A000 for the names of collating elements.
absl::StatusOr<Pattern> ParsePattern(absl::string_view pattern, absl::string_view flags);

}  // namespace sql::regex

#endif  // SQL_ENGINE_EXPRESSION_PATTERNS_REGEX_PATTERN_H_
