#include "sql/engine/expression/patterns/like.h"

#include <algorithm>
#include <bit>
#include <cstring>

#include "absl/strings/match.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "runtime/base/status_macros.h"
#include "runtime/tasks/interrupt.h"
#include "sql/engine/expression/letters.h"
#include "sql/engine/types/error.h"
#include "sql/engine/types/value_limit.h"

#if defined(__x86_64__)
#include <emmintrin.h>
#endif

namespace sql {
namespace {

template <bool kBytes>
void RemoveCharacter(absl::string_view* text) {
  text->remove_prefix(kBytes ? 1 : std::min(text->size(), CharacterBytes((*text)[0])));
}

template <bool kBytes>
absl::StatusOr<bool> MatchWildcards(absl::string_view text, absl::string_view pattern) {
  // On a mismatch, retry the pattern after the last % one character later in the text. An earlier %
  // never needs a retry, so matching takes O(text * pattern) steps.
  absl::string_view pattern_behind_any, text_behind_any;
  bool has_any = false;
  for (int64_t steps = MatchingBudget(text); steps > 0; --steps) {
    if (steps % kStepsPerInterruptCheck == 0) RETURN_IF_ERROR(runtime::CheckInterrupt());
    if (!pattern.empty() && pattern[0] == '%') {
      pattern.remove_prefix(1);
      if (pattern.empty()) return true;
      has_any = true;
      pattern_behind_any = pattern;
      text_behind_any = text;
      continue;
    }
    if (text.empty()) {
      return pattern.empty();
    }
    if (!pattern.empty() && pattern[0] == '_') {
      pattern.remove_prefix(1);
      RemoveCharacter<kBytes>(&text);
      continue;
    }
    if (!pattern.empty()) {
      const bool escaped = pattern[0] == '\\';
      if (escaped && pattern.size() == 1) {
        return SqlError("22025", "LIKE pattern must not end with escape character");
      }
      if (pattern[escaped] == text[0]) {
        pattern.remove_prefix(1 + escaped);
        text.remove_prefix(1);
        continue;
      }
    }
    if (!has_any) return false;
    RemoveCharacter<kBytes>(&text_behind_any);
    if (!absl::StrContains("%_\\", pattern_behind_any[0])) {
      // Skip to the next occurrence of the literal byte that follows the %.
      const size_t next = text_behind_any.find(pattern_behind_any[0]);
      if (next == text_behind_any.npos) return false;
      text_behind_any.remove_prefix(next);
    }
    text = text_behind_any;
    pattern = pattern_behind_any;
  }
  return MatchingBudgetExceeded();
}

// Like text.find(piece), for a piece that is not empty. Every x86-64 processor can test its first
// and last byte at 16 places at once.
size_t FindLikePiece(absl::string_view text, absl::string_view piece) {
#if defined(__x86_64__)
  constexpr size_t kPlaces = sizeof(__m128i);
  if (text.size() + 1 >= piece.size() + kPlaces) {
    const auto places_of = [text](char byte, size_t from) {
      __m128i bytes = _mm_setzero_si128();
      std::memcpy(&bytes, text.data() + from, sizeof(bytes));
      return static_cast<unsigned>(_mm_movemask_epi8(_mm_cmpeq_epi8(bytes, _mm_set1_epi8(byte))));
    };
    const size_t last = text.size() + 1 - piece.size() - kPlaces;
    for (size_t from = 0;; from = std::min(from + kPlaces, last)) {
      unsigned places =
          places_of(piece.front(), from) & places_of(piece.back(), from + piece.size() - 1);
      for (; places != 0; places &= places - 1) {
        const size_t place = from + static_cast<size_t>(std::countr_zero(places));
        if (std::memcmp(text.data() + place, piece.data(), piece.size()) == 0) return place;
      }
      if (from == last) return text.npos;
    }
  }
#endif
  return text.find(piece);
}

}  // namespace

int64_t MatchingBudget(absl::string_view text) {
  constexpr int64_t kBaseSteps = 50'000'000, kStepsPerByte = 16;
  return kBaseSteps + kStepsPerByte * static_cast<int64_t>(text.size());
}

absl::Status MatchingBudgetExceeded() {
  RETURN_IF_ERROR(runtime::CheckInterrupt());
  return SqlError({.sqlstate = sqlstate::kStatementTooComplex,
                   .message = "pattern is too expensive to match against this text",
                   .hint = "Simplify the pattern, or apply it to a shorter text."});
}

absl::StatusOr<bool> MatchesLike(absl::string_view text, absl::string_view pattern) {
  return MatchWildcards<false>(text, pattern);
}

absl::StatusOr<bool> MatchesLikeBytes(absl::string_view text, absl::string_view pattern) {
  return MatchWildcards<true>(text, pattern);
}

std::optional<SplitLikePattern> SplitLikePattern::Of(absl::string_view pattern) {
  if (pattern.find_first_of("_\\") != pattern.npos) return std::nullopt;
  SplitLikePattern split;
  split.pieces_ = absl::StrSplit(pattern, '%');
  if (split.pieces_.empty()) split.pieces_.emplace_back();  // The view had no memory.
  return split;
}

bool SplitLikePattern::Matches(absl::string_view text) const {
  if (pieces_.size() == 1) return text == pieces_.front();
  if (!absl::ConsumePrefix(&text, pieces_.front()) || !absl::ConsumeSuffix(&text, pieces_.back()))
    return false;
  for (size_t i = 1; i + 1 < pieces_.size(); ++i) {
    const absl::string_view piece = pieces_[i];
    if (piece.empty()) continue;
    const size_t place = FindLikePiece(text, piece);
    if (place == text.npos) return false;
    text.remove_prefix(place + piece.size());
  }
  return true;
}

absl::StatusOr<std::string> WithEscape(absl::string_view pattern, absl::string_view escape) {
  if (!escape.empty() && CharacterBytes(escape[0]) != escape.size()) {
    return SqlError({.sqlstate = "22025",
                     .message = "invalid escape string",
                     .hint = "Escape string must be empty or one character."});
  }
  if (escape == "\\") return std::string(pattern);
  std::string result;
  while (!pattern.empty()) {
    if (!escape.empty() && pattern.substr(0, escape.size()) == escape) {
      pattern.remove_prefix(escape.size());
      result += '\\';
      if (pattern.empty()) break;
    } else if (pattern[0] == '\\') {
      result += '\\';  // Escape a literal backslash.
    }
    const size_t bytes = std::min(pattern.size(), CharacterBytes(pattern[0]));
    RETURN_IF_ERROR(AppendLimited(&result, {pattern.substr(0, bytes)}));
    pattern.remove_prefix(bytes);
  }
  return result;
}

}  // namespace sql
