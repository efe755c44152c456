// NumberEvidence: decides whether a column that can be read as numbers is meant as numbers.
//
// An address such as 192.168.100.101, a list such as "2,2" and a telephone number can all be read
// as numbers. So each way of writing that would lose a character needs a value in the same column
// that only a quantity would have.
#ifndef CLI_IMPORT_NUMBER_EVIDENCE_H_
#define CLI_IMPORT_NUMBER_EVIDENCE_H_

#include <bitset>
#include <cstddef>
#include <optional>
#include <string>

#include "absl/strings/string_view.h"
#include "cli/import/notations.h"
#include "cli/import/sheet.h"

namespace cli {

// A value, and the end of a sentence that says what speaks against converting it.
struct Doubt {
  Witness value;
  std::string cause;
};

class NumberEvidence {
 public:
  // What is known about the column apart from its values.
  struct Context {
    bool typed = false;             // The table's column has a number type.
    bool mark_given = false;        // The user has named the decimal mark.
    bool comma_is_suspect = false;  // The decimal mark is a comma, and so is the separator.
    bool named_version = false;     // The heading says that the values are versions.
  };

  void Add(size_t line, absl::string_view text, const WrittenNumber& number);
  // Returns nullopt if the values are numbers.
  std::optional<Doubt> FindDoubt(const Context& context) const;

  // The currency or percent sign of the values.
  const std::string& unit() const { return unit_; }
  bool has_fractions() const { return fractions_ > 0; }
  bool fits_bigint() const { return fits_bigint_; }
  // Whether 950 stands beside 1,780. As decimals, these would be 950,000 or 1,78.
  bool GroupsAreUnlikeDecimals() const { return ungrouped_ && group_ends_in_zero_; }
  // A value such as 4.11111E+15, which is how a spreadsheet abbreviates a long number.
  const Witness& abbreviated() const { return abbreviated_; }

 private:
  void AddGroups(size_t line, absl::string_view text, const WrittenNumber& number);
  void AddFraction(size_t line, absl::string_view text, const WrittenNumber& number);
  std::optional<Doubt> DoubtOfMeaning() const;
  std::optional<Doubt> DoubtOfMarks(const Context& context) const;
  bool AreVersions(const Context& context) const;

  size_t values_ = 0;
  size_t fractions_ = 0;
  bool fits_bigint_ = true;
  int digits_ = 0;  // The number of digits before the decimal mark in the first value.
  std::string unit_;

  // These show that the values are quantities.
  bool minus_ = false;
  bool lengths_vary_ = false;
  bool sure_groups_ = false;
  bool short_first_group_ = false;
  bool ungrouped_ = false;
  bool group_ends_in_zero_ = false;
  bool sure_fraction_ = false;  // The fraction cannot be an item of a list, or a minor version.

  // These need such evidence.
  Witness code_;
  Witness plus_;
  Witness accounting_;
  Witness grouped_;
  Witness spaced_;
  Witness address_;
  Witness abbreviated_;
  Witness fraction_;
  Witness other_unit_;
  Witness no_unit_;
  Witness round_minor_;  // A value such as 1.10.

  // The major versions that occur with a minor version such as 10, and with one of a single digit.
  std::bitset<100> with_round_minor_;
  std::bitset<100> with_short_minor_;
};

}  // namespace cli

#endif  // CLI_IMPORT_NUMBER_EVIDENCE_H_
