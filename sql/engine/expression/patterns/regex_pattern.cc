#include "sql/engine/expression/patterns/regex_pattern.h"

#include <algorithm>
#include <map>
#include <optional>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "runtime/base/status_macros.h"
#include "sql/engine/types/error.h"

namespace sql::regex {
namespace {

constexpr size_t kPatternSizeMax = 200'000;
constexpr int kNestingMax = 250;
constexpr int kCountMax = 1000;

absl::Status Invalid(absl::string_view reason) {
  return SqlError(sqlstate::kInvalidRegex, absl::StrCat("invalid regular expression: ", reason));
}
absl::Status TooComplex() { return Invalid("regular expression is too complex"); }
absl::Status InvalidEscape() { return Invalid("invalid escape \\ sequence"); }

enum class Flavor : uint8_t { kAdvanced, kExtended, kBasic, kLiteral };

struct Syntax {
  Flavor flavor = Flavor::kAdvanced;
  bool any_case = false;
  bool ascii_letters = false;
  bool expanded = false;          // White space and comments are ignored.
  bool newline_stops = false;     // . and [^...] do not match a newline.
  bool anchors_at_lines = false;  // ^ and $ also match at a newline.

  // Returns false for an unknown flag.
  bool Apply(char flag) {
    if (flag == 'b' || flag == 'e') {
      flavor = flag == 'b' ? Flavor::kBasic : Flavor::kExtended;
    } else if (flag == 'q') {
      flavor = Flavor::kLiteral;
    } else if (flag == 'c' || flag == 'i') {
      any_case = flag == 'i';
    } else if (flag == 't' || flag == 'x') {
      expanded = flag == 'x';
    } else if (absl::StrContains("mnpws", flag)) {
      newline_stops = absl::StrContains("mnp", flag);
      anchors_at_lines = absl::StrContains("mnw", flag);
    } else {
      return false;
    }
    return true;
  }
};

// The control characters are the same in every locale.
bool HasClass(char32_t character, CharacterClass wanted, bool ascii_letters) {
  return (!ascii_letters || character < 0x80 || wanted == CharacterClass::kCntrl) &&
         IsOfClass(character, wanted);
}

bool Conflict(Greed a, Greed b) { return a != Greed::kNone && b != Greed::kNone && a != b; }

// A node without a greediness of its own takes that of its first child that has one.
void Adopt(Node* parent, Node child) {
  parent->mixed |= child.mixed || Conflict(parent->greed, child.greed);
  if (parent->greed == Greed::kNone) parent->greed = child.greed;
  parent->captures |= child.captures;
  parent->refers |= child.refers;
  parent->size += child.size;
  parent->children.push_back(std::move(child));
}

// Returns a pattern for the texts that `node` may have matched, wherever they stand.
Node WithoutConstraints(const Node& node) {
  if (node.kind == Node::Kind::kConstraint || node.kind == Node::Kind::kLookaround) return {};
  Node copy{.kind = node.kind,
            .characters = node.characters,
            .min = node.min,
            .max = node.max,
            .size = node.size};
  for (const Node& child : node.children) copy.children.push_back(WithoutConstraints(child));
  return copy;
}

// Whether a backslash precedes a digit anywhere.
bool MayHaveBackReference(absl::string_view pattern) {
  const auto is_reference = [](char a, char b) { return a == '\\' && absl::ascii_isdigit(b); };
  return std::ranges::adjacent_find(pattern, is_reference) != pattern.end();
}

class Parser {
 public:
  Parser(absl::string_view pattern, Syntax syntax)
      : rest_(pattern), syntax_(syntax), keeps_groups_(MayHaveBackReference(pattern)) {}

  absl::StatusOr<Pattern> Run() {
    Node root;
    if (syntax_.flavor == Flavor::kLiteral) {
      while (!rest_.empty()) Adopt(&root, Single(TakeCharacter()));
    } else {
      ASSIGN_OR_RETURN(root, ParseChoice());
    }
    if (!rest_.empty()) return Invalid("parentheses () not balanced");
    return Pattern{.root = std::move(root),
                   .groups = groups_,
                   .any_case = syntax_.any_case,
                   .ascii_letters = syntax_.ascii_letters};
  }

 private:
  bool advanced() const { return syntax_.flavor == Flavor::kAdvanced; }
  bool basic() const { return syntax_.flavor == Flavor::kBasic; }
  bool Sees(absl::string_view token) const { return absl::StartsWith(rest_, token); }
  bool SeesDigit() const { return !rest_.empty() && absl::ascii_isdigit(rest_[0]); }
  bool Take(absl::string_view token) { return absl::ConsumePrefix(&rest_, token); }
  char32_t TakeCharacter() {
    const char32_t character = FirstCharacter(rest_);
    rest_.remove_prefix(std::min(rest_.size(), CharacterBytes(rest_[0])));
    return character;
  }
  void SkipPast(char end) { rest_.remove_prefix(std::min(rest_.find(end), rest_.size() - 1) + 1); }

  void SkipIgnored() {
    while (!rest_.empty()) {
      if (advanced() && Sees("(?#")) {
        SkipPast(')');
      } else if (syntax_.expanded && Sees("#")) {
        SkipPast('\n');
      } else if (syntax_.expanded &&
                 HasClass(FirstCharacter(rest_), CharacterClass::kSpace, syntax_.ascii_letters)) {
        TakeCharacter();
      } else {
        return;
      }
    }
  }

  Node OneOf(CharacterSet set) const {
    set.any_case = syntax_.any_case;
    set.ascii_letters = syntax_.ascii_letters;
    if (set.negated && syntax_.newline_stops) set.ranges.emplace_back('\n', '\n');
    return {.kind = Node::Kind::kCharacter, .characters = std::move(set)};
  }
  Node Single(char32_t character) const { return OneOf({.ranges = {{character, character}}}); }

  // --- Structure ---

  absl::StatusOr<Node> ParseChoice() {
    Node choice{.kind = Node::Kind::kChoice, .greed = Greed::kLongest};
    do {
      ASSIGN_OR_RETURN(Node branch, ParseBranch());
      Adopt(&choice, std::move(branch));
    } while (Take("|"));
    if (choice.size > kPatternSizeMax) return TooComplex();
    if (choice.children.size() == 1) return std::move(choice.children[0]);
    return choice;
  }

  bool AtBranchEnd() {
    SkipIgnored();
    if (basic()) return rest_.empty() || Sees("\\)");
    return rest_.empty() || Sees("|") || (Sees(")") && (advanced() || depth_ > 0));
  }

  // Adjacent atoms without captures and of the same greediness form one run. When a match is
  // divided among the children of a branch, a run takes its share as a whole.
  absl::StatusOr<Node> ParseBranch() {
    Node branch, run;
    const auto end_run = [&] {
      if (!run.children.empty()) Adopt(&branch, std::exchange(run, Node()));
    };
    bool star_is_literal = basic();
    for (bool first = true; !AtBranchEnd(); first = false) {
      const bool caret = Sees("^");
      if (const std::optional<Constraint> constraint = TakeConstraint(first)) {
        Adopt(&run, {.kind = Node::Kind::kConstraint,
                     .characters = {.ascii_letters = syntax_.ascii_letters},
                     .constraint = *constraint});
        star_is_literal &= caret;
        continue;
      }
      if (advanced() && (Sees("(?=") || Sees("(?!") || Sees("(?<=") || Sees("(?<!"))) {
        ASSIGN_OR_RETURN(Node lookaround, ParseLookaround());
        Adopt(&run, std::move(lookaround));
        continue;
      }
      ASSIGN_OR_RETURN(Node atom, ParseAtom(std::exchange(star_is_literal, false)));
      ASSIGN_OR_RETURN(atom, ParseQuantifier(std::move(atom)));
      const bool separate = atom.captures || atom.mixed || Conflict(run.greed, atom.greed);
      if (separate) end_run();
      Adopt(separate ? &branch : &run, std::move(atom));
    }
    end_run();
    return branch;
  }

  std::optional<Constraint> TakeConstraint(bool first) {
    using enum Constraint;
    if ((first || !basic()) && Take("^")) return syntax_.anchors_at_lines ? kLineBegin : kTextBegin;
    if ((!basic() || rest_ == "$" || Sees("$\\)")) && Take("$")) {
      return syntax_.anchors_at_lines ? kLineEnd : kTextEnd;
    }
    if (Take("[[:<:]]") || (basic() && Take("\\<"))) return kWordBegin;
    if (Take("[[:>:]]") || (basic() && Take("\\>"))) return kWordEnd;
    if (!advanced()) return std::nullopt;
    if (Take("\\A")) return kTextBegin;
    if (Take("\\Z")) return kTextEnd;
    if (Take("\\m")) return kWordBegin;
    if (Take("\\M")) return kWordEnd;
    if (Take("\\y")) return kWordEdge;
    if (Take("\\Y")) return kNoWordEdge;
    return std::nullopt;
  }

  absl::StatusOr<Node> ParseAtom(bool star_is_literal) {
    if (Take(basic() ? "\\(" : "(")) return ParseGroup();
    if (Take("[")) return ParseBrackets();
    if (Take(".")) return OneOf({.negated = true});
    if ((Sees("*") && !star_is_literal) || (!basic() && (Sees("+") || Sees("?"))) || TakeBrace()) {
      return Invalid("quantifier operand invalid");
    }
    if (CharacterSet set; TakeClassEscape(&set)) return OneOf(std::move(set));
    if (!Take("\\")) return Single(TakeCharacter());
    if (const std::optional<size_t> group = TakeGroupNumber()) return BackReferenceTo(*group);
    ASSIGN_OR_RETURN(const char32_t character, ParseEscape());
    return Single(character);
  }

  absl::StatusOr<Node> ParseRestOfGroup() {
    if (++depth_ > kNestingMax) return TooComplex();
    ASSIGN_OR_RETURN(Node inner, ParseChoice());
    --depth_;
    if (!Take(basic() ? "\\)" : ")")) return Invalid("parentheses () not balanced");
    return inner;
  }

  absl::StatusOr<Node> ParseGroup() {
    const size_t group = (advanced() && Take("?:")) || looking_ ? 0 : ++groups_;
    ASSIGN_OR_RETURN(Node inner, ParseRestOfGroup());
    if (group == 0) return inner;
    if (keeps_groups_) {
      RETURN_IF_ERROR(CountCopy(inner));
      closed_groups_[group] = WithoutConstraints(inner);
    }
    Node capture{.kind = Node::Kind::kCapture, .group = group, .captures = true};
    Adopt(&capture, std::move(inner));
    return capture;
  }

  absl::StatusOr<Node> ParseLookaround() {
    Take("(?");
    Node look{.kind = Node::Kind::kLookaround, .behind = Take("<")};
    look.negated = TakeCharacter() == '!';
    const bool outer = std::exchange(looking_, true);
    ASSIGN_OR_RETURN(Node inner, ParseRestOfGroup());
    looking_ = outer;
    look.look = lookarounds_++;
    if (lookarounds_ > kLookaroundsMax) return TooComplex();
    Node anything{.kind = Node::Kind::kRepeat, .max = kUnbounded};
    Adopt(&anything, {.kind = Node::Kind::kCharacter, .characters = {.negated = true}});
    Node& whole = look.children.emplace_back();
    Adopt(&whole, std::move(inner));
    Adopt(&whole, std::move(anything));
    if (look.behind) std::ranges::reverse(whole.children);
    look.size += whole.size;
    return look;
  }

  // Digits after a backslash are a back reference or an octal character code.
  std::optional<size_t> TakeGroupNumber() {
    if (!SeesDigit() || Sees("0") || (!advanced() && !basic())) return std::nullopt;
    const absl::string_view digits = rest_;
    const size_t number = basic() ? TakeCharacter() - '0' : static_cast<size_t>(TakeCount());
    if (number <= groups_ || number < 10) return number;
    rest_ = digits;
    return std::nullopt;
  }

  absl::StatusOr<Node> BackReferenceTo(size_t group) {
    const auto closed = closed_groups_.find(group);
    if (closed == closed_groups_.end() || looking_) return Invalid("invalid backreference number");
    RETURN_IF_ERROR(CountCopy(closed->second));
    Node reference{
        .kind = Node::Kind::kBackReference, .group = group, .captures = true, .refers = true};
    Adopt(&reference, closed->second);
    return reference;
  }

  absl::Status CountCopy(const Node& node) {
    copied_ += node.size;
    return copied_ > kPatternSizeMax ? TooComplex() : absl::OkStatus();
  }

  // --- Quantifiers ---

  // A brace opens a bound only if a digit follows.
  bool TakeBrace() {
    if (basic()) return Take("\\{");
    const absl::string_view before = rest_;
    if (!Take("{")) return false;
    SkipIgnored();
    if (SeesDigit()) return true;
    rest_ = before;
    return false;
  }

  int TakeCount() {
    int count = 0;
    for (; SeesDigit(); SkipIgnored()) {
      count = std::min(count * 10 + static_cast<int>(TakeCharacter() - '0'), kCountMax + 1);
    }
    return count;
  }

  absl::Status ParseBound(Node* repeat) {
    repeat->min = repeat->max = TakeCount();
    if (Take(",")) {
      SkipIgnored();
      repeat->max = SeesDigit() ? TakeCount() : kUnbounded;
    } else {
      repeat->greed = Greed::kNone;
    }
    if (rest_.empty()) return Invalid("braces {} not balanced");
    if (!Take(basic() ? "\\}" : "}") || std::max(repeat->min, repeat->max) > kCountMax ||
        (repeat->max != kUnbounded && repeat->min > repeat->max)) {
      return Invalid("invalid repetition count(s)");
    }
    return absl::OkStatus();
  }

  absl::StatusOr<Node> ParseQuantifier(Node atom) {
    SkipIgnored();
    Node repeat{.kind = Node::Kind::kRepeat, .max = kUnbounded, .greed = Greed::kLongest};
    if (TakeBrace()) {
      RETURN_IF_ERROR(ParseBound(&repeat));
    } else if (!basic() && Take("+")) {
      repeat.min = 1;
    } else if (!basic() && Take("?")) {
      repeat.max = 1;
    } else if (!Take("*")) {
      return atom;
    }
    if (advanced() && Take("?") && repeat.greed != Greed::kNone) repeat.greed = Greed::kShortest;
    if (repeat.max == 0) return Node();
    // PostgreSQL ignores {1,1} on a capture of fixed length that ends a branch.
    if (repeat.min == 1 && repeat.max == 1 && atom.captures && atom.greed == Greed::kNone &&
        AtBranchEnd()) {
      return atom;
    }
    Adopt(&repeat, std::move(atom));
    repeat.size *= static_cast<size_t>(std::max({repeat.min, repeat.max, 1}));
    return repeat;
  }

  // --- Characters ---

  bool TakeClassEscape(CharacterSet* set) {
    constexpr CharacterClass kClasses[] = {CharacterClass::kDigit, CharacterClass::kSpace,
                                           CharacterClass::kWord};
    if (!advanced() || rest_.size() < 2 || rest_[0] != '\\') return false;
    const size_t index = absl::string_view("dswDSW").find(rest_[1]);
    if (index == absl::string_view::npos) return false;
    set->classes.emplace_back(kClasses[index % 3], index < 3);
    rest_.remove_prefix(2);
    return true;
  }

  absl::StatusOr<char32_t> ParseCode(size_t base, size_t digits_min, size_t digits_max) {
    size_t code = 0, digits = 0;
    for (; digits < digits_max && !rest_.empty(); ++digits) {
      const size_t digit =
          absl::string_view("0123456789abcdef").find(absl::ascii_tolower(rest_[0]));
      if (digit >= base || (base == 8 && code * base + digit > 0xFF)) break;
      code = code * base + digit;
      if (code >= INT32_MAX) return InvalidEscape();
      rest_.remove_prefix(1);
    }
    if (digits < digits_min) return InvalidEscape();
    return static_cast<char32_t>(code);
  }

  // Parses an escape sequence whose backslash has already been read.
  absl::StatusOr<char32_t> ParseEscape() {
    if (rest_.empty()) return InvalidEscape();
    if (SeesDigit() && advanced()) {
      if (TakeGroupNumber()) return InvalidEscape();  // It is within brackets.
      return ParseCode(8, 1, 3);
    }
    if (!advanced() || !absl::ascii_isalpha(rest_[0])) return TakeCharacter();
    if (Take("u")) return ParseCode(16, 4, 4);
    if (Take("U")) return ParseCode(16, 8, 8);
    if (Take("x")) return ParseCode(16, 1, 255);
    if (rest_.size() > 1 && Take("c")) return TakeCharacter() & 0x1F;
    constexpr absl::string_view kLetters = "abBefnrtv", kMeanings = "\a\b\\\033\f\n\r\t\v";
    const size_t index = kLetters.find(static_cast<char>(TakeCharacter()));
    if (index == absl::string_view::npos) return InvalidEscape();
    return static_cast<char32_t>(kMeanings[index]);
  }

  // Returns a character, which may be one end of a range, or adds a class to `set`.
  absl::StatusOr<std::optional<char32_t>> ParseBracketItem(CharacterSet* set) {
    if (rest_.empty()) return Invalid("brackets [] not balanced");
    if (TakeClassEscape(set)) return std::nullopt;
    if (advanced() && Take("\\")) {
      ASSIGN_OR_RETURN(const char32_t character, ParseEscape());
      return character;
    }
    if (!Sees("[:") && !Sees("[.") && !Sees("[=")) return TakeCharacter();
    const absl::string_view kind = rest_.substr(1, 1);
    const size_t end = rest_.find(absl::StrCat(kind, "]"), 2);
    if (end == rest_.npos) return Invalid("brackets [] not balanced");
    absl::string_view name = rest_.substr(2, end - 2);
    rest_.remove_prefix(end + 2);
    if (kind != ":") {
      if (name.empty()) return Invalid("invalid collating element");
      if (name.size() == CharacterBytes(name[0])) return FirstCharacter(name);
      return NotSupported("a named collating element in a regular expression");
    }
    if (syntax_.any_case && (name == "lower" || name == "upper")) name = "alpha";
    const std::optional<CharacterClass> found = FindCharacterClass(name);
    if (!found) return Invalid("invalid character class");
    set->classes.emplace_back(*found, true);
    return std::nullopt;
  }

  absl::StatusOr<Node> ParseBrackets() {
    CharacterSet set{.negated = Take("^")};
    const auto take_dash = [&] { return !Sees("-]") && Take("-"); };
    do {
      ASSIGN_OR_RETURN(const std::optional<char32_t> low, ParseBracketItem(&set));
      std::optional<char32_t> high = low;
      if (take_dash()) {
        ASSIGN_OR_RETURN(high, ParseBracketItem(&set));
        if (!low || !high || *high < *low || take_dash()) return Invalid("invalid character range");
      }
      if (low) set.ranges.emplace_back(*low, *high);
    } while (!Take("]"));
    return OneOf(std::move(set));
  }

  absl::string_view rest_;
  const Syntax syntax_;
  const bool keeps_groups_;
  std::map<size_t, Node> closed_groups_;  // The children for back references to them.
  size_t copied_ = 0;                     // The size of all such children.
  size_t groups_ = 0;
  size_t lookarounds_ = 0;
  bool looking_ = false;  // Within a lookaround, where parentheses do not capture.
  int depth_ = 0;
};

}  // namespace

bool CharacterSet::Contains(char32_t character) const {
  const bool has_cases = any_case && (!ascii_letters || character < 0x80);
  char32_t lower = has_cases ? LowerCharacter(character) : character;
  char32_t upper = has_cases ? UpperCharacter(character) : character;
  // A case counts only if it maps back to the character. So I matches i, but not the dotless i.
  if (lower != character && UpperCharacter(lower) != character) lower = character;
  if (upper != character && LowerCharacter(upper) != character) upper = character;
  for (const auto& [low, high] : ranges) {
    for (const char32_t variant : {character, lower, upper}) {
      if (variant >= low && variant <= high) return !negated;
    }
  }
  for (const auto& [named, wanted] : classes) {
    if (HasClass(character, named, ascii_letters) == wanted) return !negated;
  }
  return negated;
}

absl::StatusOr<Pattern> ParsePattern(absl::string_view pattern, absl::string_view flags) {
  Syntax syntax{.ascii_letters = absl::ConsumePrefix(&pattern, kAsciiLettersMark)};
  for (size_t i = 0; i < flags.size(); ++i) {
    if (syntax.Apply(flags[i])) continue;
    return SqlError(sqlstate::kInvalidParameter,
                    absl::StrCat("invalid regular expression option: \"",
                                 flags.substr(i, CharacterBytes(flags[i])), "\""));
  }
  if (pattern.size() > kPatternSizeMax) return TooComplex();
  if (syntax.flavor == Flavor::kLiteral || absl::ConsumePrefix(&pattern, "***=")) {
    syntax.flavor = Flavor::kLiteral;
  } else if (absl::ConsumePrefix(&pattern, "***:")) {
    syntax.flavor = Flavor::kAdvanced;
  }
  if (syntax.flavor == Flavor::kAdvanced && pattern.size() > 2 && absl::ascii_isalpha(pattern[2]) &&
      absl::ConsumePrefix(&pattern, "(?")) {
    for (; !absl::ConsumePrefix(&pattern, ")"); pattern.remove_prefix(1)) {
      if (pattern.empty() || !syntax.Apply(pattern[0])) return Invalid("invalid embedded option");
    }
  }
  return Parser(pattern, syntax).Run();
}

}  // namespace sql::regex
