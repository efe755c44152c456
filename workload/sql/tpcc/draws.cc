#include "workload/sql/tpcc/draws.h"

#include <algorithm>

#include "absl/strings/str_cat.h"

namespace workload::tpcc {

namespace {

constexpr int64_t kLastNames = 1000;

std::string SpellName(int64_t number) {
  static constexpr const char* kSyllables[] = {"BAR", "OUGHT", "ABLE",  "PRI",   "PRES",
                                               "ESE", "ANTI",  "CALLY", "ATION", "EING"};
  return absl::StrCat(kSyllables[number / 100], kSyllables[number / 10 % 10],
                      kSyllables[number % 10]);
}

}  // namespace

std::string Draws::Decimal(int64_t low, int64_t high, int digits) {
  const auto scale = static_cast<size_t>(digits);
  std::string text = absl::StrCat(Between(low, high));
  if (text.size() <= scale) text.insert(0, scale + 1 - text.size(), '0');
  return text.insert(text.size() - scale, ".");
}

std::string Draws::Letters(int64_t shortest, int64_t longest) {
  std::string text(static_cast<size_t>(Between(shortest, longest)), ' ');
  for (char& letter : text) letter = static_cast<char>('a' + random_.Next() % 26);
  return text;
}

std::string Draws::Digits(int64_t count) {
  std::string text(static_cast<size_t>(count), ' ');
  for (char& digit : text) digit = static_cast<char>('0' + random_.Next() % 10);
  return text;
}

std::string Draws::LastName() {
  return SpellName(Skewed(255, std::min(kLastNames, size_.customers)));
}

std::string Draws::LastNameOf(int64_t customer) {
  if (customer <= kLastNames) return SpellName(customer - 1);
  // The offset keeps the commonest names from also being the ones that are looked up most.
  constexpr int64_t kOffset = 87;
  return SpellName((Skewed(255, kLastNames) + kOffset) % kLastNames);
}

int64_t Draws::OtherWarehouse(int64_t home) {
  if (size_.warehouses == 1) return home;
  return (home - 1 + Between(1, size_.warehouses - 1)) % size_.warehouses + 1;
}

int64_t Draws::Skewed(int64_t mask, int64_t count) {
  const int64_t bits = Between(0, mask);
  return (bits | Between(0, count - 1)) % count;
}

}  // namespace workload::tpcc
