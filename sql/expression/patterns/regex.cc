#include "sql/expression/patterns/regex.h"

#include <algorithm>
#include <map>
#include <string>
#include <tuple>
#include <utility>

#include "runtime/status_macros.h"
#include "sql/expression/patterns/like.h"
#include "sql/expression/patterns/regex_automaton.h"
#include "sql/expression/patterns/regex_pattern.h"
#include "sql/types/utf8.h"

namespace sql {
namespace regex {

// A pattern with the automata of its parts, which are built when they are first needed.
class Compiled {
 public:
  explicit Compiled(Pattern pattern) : pattern_(std::move(pattern)) { Number(&pattern_.root); }

  const Pattern& pattern() const { return pattern_; }
  size_t bytes() const { return nodes_ * sizeof(Node) + automata_bytes_; }

  // Scans `text` with the automaton for `part`. Automaton::Scan() describes the arguments.
  void Scan(Part part, Direction direction, absl::string_view text, size_t from, size_t to,
            int64_t* steps, absl::FunctionRef<bool(size_t)> matched) {
    if (*steps < 0) return;
    if (automata_bytes_ > kAutomataBytesMax) {
      automata_.clear();
      automata_bytes_ = 0;
    }
    const auto [entry, added] =
        automata_.try_emplace({part.node->id, part.skipped, direction}, part, direction);
    Automaton& automaton = entry->second;
    if (added) {
      *steps -= static_cast<int64_t>(part.node->size);
    } else {
      automata_bytes_ -= automaton.bytes();
    }
    automaton.Scan(text, from, to, steps, matched);
    automata_bytes_ += automaton.bytes();
  }

 private:
  static constexpr size_t kAutomataBytesMax = size_t{8} << 20;

  void Number(Node* node) {
    node->id = nodes_++;
    for (Node& child : node->children) Number(&child);
  }

  Pattern pattern_;
  size_t nodes_ = 0;
  std::map<std::tuple<size_t, int, Direction>, Automaton> automata_;
  size_t automata_bytes_ = 0;
};

namespace {

absl::StatusOr<std::shared_ptr<Compiled>> CompileCached(absl::string_view pattern,
                                                        absl::string_view flags) {
  constexpr size_t kEntriesMax = 32, kCacheBytesMax = size_t{16} << 20;
  struct Entry {
    std::string pattern;
    std::string flags;
    std::shared_ptr<Compiled> compiled;
  };
  thread_local std::vector<Entry> cache;  // The most recently used comes first.
  const auto found = std::find_if(cache.begin(), cache.end(), [&](const Entry& entry) {
    return entry.pattern == pattern && entry.flags == flags;
  });
  if (found == cache.end()) {
    ASSIGN_OR_RETURN(Pattern parsed, ParsePattern(pattern, flags));
    cache.insert(cache.begin(), {std::string(pattern), std::string(flags),
                                 std::make_shared<Compiled>(std::move(parsed))});
  } else if (found == cache.begin()) {
    return found->compiled;
  } else {
    std::rotate(cache.begin(), found, found + 1);
  }
  size_t kept = 1;
  for (size_t bytes = 0; kept < std::min(cache.size(), kEntriesMax); ++kept) {
    bytes += cache[kept].compiled->bytes() + cache[kept].flags.size();
    if (bytes > kCacheBytesMax) break;
  }
  cache.resize(kept);
  return cache.front().compiled;
}

// Divides a match among the nodes of its pattern and records the captures.
class Divider {
 public:
  Divider(Compiled* compiled, absl::string_view text, int64_t* steps, RegexMatcher::Groups* groups)
      : compiled_(*compiled), text_(text), steps_(steps), groups_(*groups) {}

  // `node` is known to match the text from `begin` to `end`.
  void Divide(const Node& node, size_t begin, size_t end) {
    if (!node.captures || *steps_ < 0) return;
    if (node.kind == Node::Kind::kRepeat) return DivideRepeat(node, begin, end);
    if (node.kind == Node::Kind::kChoice) {
      for (const Node& branch : node.children) {
        if (MatchesExactly(branch, begin, end)) return Divide(branch, begin, end);
      }
      return;
    }
    if (node.kind == Node::Kind::kCapture) groups_[node.group] = text_.substr(begin, end - begin);
    for (int i = 0; i + 1 < std::ssize(node.children); ++i) {
      const Node& child = node.children[i];
      const size_t cut = Cut({&child}, begin, end, StartsOf({&node, i + 1}, begin, end));
      Divide(child, std::exchange(begin, cut), cut);
    }
    Divide(node.children.back(), begin, end);
  }

 private:
  // Element i says whether a part matches the last i bytes of a range. Missing elements are false.
  using Starts = std::vector<bool>;

  Starts StartsOf(Part part, size_t begin, size_t end) {
    Starts starts;
    compiled_.Scan(part, Direction::kBackward, text_, end, begin, steps_, [&](size_t at) {
      starts.resize(end - at);
      starts.push_back(true);
      return true;
    });
    return starts;
  }

  bool MatchesExactly(const Node& node, size_t begin, size_t end) {
    return StartsOf({&node}, begin, end).size() > end - begin;
  }

  // Picks where `head` ends: the latest position at which the rest can start, or the earliest if
  // `head` is non-greedy.
  size_t Cut(Part head, size_t begin, size_t end, const Starts& rest, bool may_be_empty = true) {
    size_t cut = end;
    compiled_.Scan(head, Direction::kForward, text_, begin, end, steps_, [&](size_t at) {
      if (end - at >= rest.size() || !rest[end - at] || (at == begin && !may_be_empty)) return true;
      cut = at;
      return head.node->greed != Greed::kShortest;
    });
    return cut;
  }

  // Only the last iteration captures.
  void DivideRepeat(const Node& node, size_t begin, size_t end) {
    const Node& body = node.children[0];
    if (node.min > 0) {
      // Match all iterations but the last as one unit.
      begin = Cut({&node, 1}, begin, end, StartsOf({&body}, begin, end));
    } else if (begin == end) {
      if (body.greed == Greed::kShortest || !MatchesExactly(body, begin, end)) return;
    } else {
      Starts rest;
      for (int done = 1;; ++done) {
        if (done == 1 || node.max != kUnbounded) rest = StartsOf({&node, done}, begin, end);
        const size_t cut = Cut({&body}, begin, end, rest, /*may_be_empty=*/false);
        if (cut == end) break;
        begin = cut;
      }
    }
    Divide(body, begin, end);
  }

  Compiled& compiled_;
  const absl::string_view text_;
  int64_t* const steps_;
  RegexMatcher::Groups& groups_;
};

}  // namespace
}  // namespace regex

RegexMatcher::RegexMatcher(std::shared_ptr<regex::Compiled> compiled, absl::string_view text)
    : compiled_(std::move(compiled)), text_(text), steps_(MatchingBudget(text)) {}

absl::StatusOr<RegexMatcher> RegexMatcher::Make(absl::string_view text, absl::string_view pattern,
                                                absl::string_view flags) {
  ASSIGN_OR_RETURN(std::shared_ptr<regex::Compiled> compiled, regex::CompileCached(pattern, flags));
  return RegexMatcher(std::move(compiled), text);
}

absl::StatusOr<bool> RegexMatcher::MatchesAnywhere() {
  bool found = false;
  compiled_->Scan({&compiled_->pattern().root}, regex::Direction::kSearch, text_, 0, text_.size(),
                  &steps_, [&](size_t) {
                    found = true;
                    return false;
                  });
  if (steps_ < 0) return MatchingBudgetExceeded();
  return found;
}

void RegexMatcher::StartAfter(size_t characters) {
  const bool beyond = characters > 0 && characters > CharactersOf(text_);
  from_ = beyond ? text_.size() + 1 : OffsetOf(text_, characters);
}

absl::StatusOr<bool> RegexMatcher::Next() {
  if (from_ > text_.size()) return false;
  const auto last_match = [&](regex::Direction direction, size_t from, size_t to) {
    std::optional<size_t> last;
    compiled_->Scan({&compiled_->pattern().root}, direction, text_, from, to, &steps_,
                    [&](size_t at) {
                      last = at;
                      return true;
                    });
    return last;
  };
  const std::optional<size_t> end = last_match(regex::Direction::kSearch, from_, text_.size());
  const std::optional<size_t> begin =
      end ? last_match(regex::Direction::kBackward, *end, from_) : std::nullopt;
  if (steps_ < 0) return MatchingBudgetExceeded();
  if (!begin) return false;
  begin_ = *begin;
  from_ = end_ = *end;
  // After an empty match the search continues one character later.
  if (begin_ == end_) from_ += end_ < text_.size() ? CharacterBytes(text_[end_]) : 1;
  return true;
}

absl::StatusOr<RegexMatcher::Groups> RegexMatcher::Captures() {
  Groups groups(compiled_->pattern().groups + 1);
  steps_ -= std::ssize(groups);
  groups[0] = text_.substr(begin_, end_ - begin_);
  regex::Divider(compiled_.get(), text_, &steps_, &groups)
      .Divide(compiled_->pattern().root, begin_, end_);
  if (steps_ < 0) return MatchingBudgetExceeded();
  return groups;
}

}  // namespace sql
