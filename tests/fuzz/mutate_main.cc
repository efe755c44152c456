// Runs a fuzzer without libFuzzer: on its examples, and then on seeded mutations of them.
//
//   statement_fuzz EXAMPLES FIRST_SEED LAST_SEED [--print]
//
// EXAMPLES has one input in each line, with the escapes of C. A seed gives the same input on every
// machine. --print shows each input before it runs, so the last one is the one that failed.
#include <cstdint>
#include <fstream>
#include <iostream>
#include <string>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_join.h"
#include "runtime/base/check.h"
#include "runtime/base/random.h"
#include "tests/fuzz/fuzz_target.h"

namespace {

using Words = std::vector<std::string>;

// A word is a run of letters, digits and underscores, or any other single byte.
Words SplitWords(const std::string& text) {
  const auto joins = [](char c) { return absl::ascii_isalnum(c) || c == '_'; };
  Words words;
  for (const char c : text) {
    if (words.empty() || !joins(c) || !joins(words.back().back())) words.emplace_back();
    words.back() += c;
  }
  return words;
}

void Mutate(const Words& other, runtime::Random* random, Words* words) {
  const auto below = [random](size_t end) { return static_cast<size_t>(random->Next() % end); };
  const size_t at = below(words->size());
  const size_t from = below(other.size());
  std::string& word = (*words)[at];
  switch (below(6)) {
    case 0:
      word = std::string(1, static_cast<char>(below(256)));
      break;
    case 1:
      word.clear();
      break;
    case 2:
      word += word;
      break;
    case 3:
      for (size_t i = from, left = below(12); i < other.size() && left > 0; ++i, --left)
        word += other[i];
      break;
    case 4:
      words->resize(at + 1);
      words->insert(words->end(), other.begin() + static_cast<std::ptrdiff_t>(from), other.end());
      break;
    default:
      word = other[from];
  }
}

void Try(const Words& words, bool print) {
  const std::string input = absl::StrJoin(words, "");
  if (print) std::cout << absl::CEscape(input) << std::endl;
  // The copy has no spare byte at its end, so the address sanitizer sees a read past it.
  const std::vector<uint8_t> bytes(input.begin(), input.end());
  LLVMFuzzerTestOneInput(bytes.data(), bytes.size());
}

}  // namespace

int main(int argc, char** argv) {
  uint64_t first = 0;
  uint64_t last = 0;
  CHECK(argc >= 4 && absl::SimpleAtoi(argv[2], &first) && absl::SimpleAtoi(argv[3], &last))
      << "give a file of examples, the first seed and the last seed";
  const bool print = argc > 4;
  std::vector<Words> examples;
  std::ifstream file(argv[1]);
  for (std::string line, input; std::getline(file, line);) {
    CHECK(absl::CUnescape(line, &input) && !input.empty()) << line;
    Try(examples.emplace_back(SplitWords(input)), print);
  }
  CHECK(!examples.empty()) << argv[1] << " has no examples";
  for (uint64_t seed = first; seed <= last; ++seed) {
    runtime::Random random(seed);
    Words words = examples[random.Next() % examples.size()];
    for (uint64_t left = 1 + random.Next() % 3; left > 0; --left)
      Mutate(examples[random.Next() % examples.size()], &random, &words);
    Try(words, print);
  }
  return 0;
}
