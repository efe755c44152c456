#include "sql/engine/expression/library_versions.h"

#include <libstemmer.h>
#include <unicode/uchar.h>
#include <unicode/uversion.h>

#include <algorithm>
#include <memory>
#include <string>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/string_view.h"
#include "sql/engine/expression/letters.h"
#include "sql/engine/types/text/collation.h"
#include "sql/engine/types/text/folded_text.h"
#include "sql/engine/types/text/growing_list.h"
#include "sql/engine/types/text/utf8.h"
#include "sql/engine/types/time/zone_list.h"
#include "storage/crc32c.h"

namespace sql {
namespace {

class LibraryDigest {
 public:
  void Add(absl::string_view result) {
    sum_ = storage::ExtendCrc32c(storage::ExtendCrc32c(sum_, result), "\n");
  }
  uint32_t fingerprint() const { return std::max<uint32_t>(sum_, 1); }

 private:
  uint32_t sum_ = 0;
};

// Only the first two planes of Unicode have cases and marks. The next two have more letters.
constexpr char32_t kCasedPlanesEnd = 0x20000, kLetterPlanesEnd = 0x40000;

// Visits texts that together have each character of the first two planes.
void ForEachRunOfCharacters(absl::FunctionRef<void(const std::string&)> visit) {
  constexpr char32_t kRun = 256, kSurrogates = 0xD800, kSurrogatesEnd = 0xE000;
  for (char32_t first = 0; first < kCasedPlanesEnd; first += kRun) {
    if (first >= kSurrogates && first < kSurrogatesEnd) continue;
    std::string text;
    for (char32_t each = std::max<char32_t>(first, 1); each < first + kRun; ++each)
      AppendCharacter(&text, each);
    visit(text);
  }
}

void DigestIcuVersion(void (*get)(UVersionInfo), LibraryDigest* digest) {
  UVersionInfo version;
  get(version);
  digest->Add(absl::StrCat(int{version[0]}, ".", int{version[1]}));
}

// No sample has all the sequences of letters that a locale may contract, so ICU's release counts.
void DigestCollation(const std::string& locale, LibraryDigest* digest) {
  const CollationPtr collation = Collation::Of({.name = locale, .locale = locale, .icu = true});
  DigestIcuVersion(u_getVersion, digest);
  digest->Add(collation->spec().version);
  ForEachRunOfCharacters([&](const std::string& text) { digest->Add(collation->KeyOf(text)); });
}

// The version of Unicode decides the normal forms.
void DigestUnicode(LibraryDigest* digest) {
  DigestIcuVersion(u_getUnicodeVersion, digest);
  ForEachRunOfCharacters([digest](const std::string& text) { digest->Add(FoldedText(text)); });
}

void DigestCases(LibraryDigest* digest) {
  ForEachRunOfCharacters([digest](const std::string& text) {
    digest->Add(ToLower(text));
    digest->Add(ToUpper(text));
  });
}

// It adds the characters at which each class begins or ends.
void DigestClasses(LibraryDigest* digest) {
  using enum CharacterClass;
  for (const CharacterClass each : {kAlnum, kAlpha, kLower, kPrint, kPunct, kSpace, kUpper}) {
    bool inside = false;
    for (char32_t character = 0; character < kLetterPlanesEnd; ++character) {
      if (IsOfClass(character, each) == inside) continue;
      inside = !inside;
      digest->Add(absl::StrCat(uint32_t{character}));
    }
  }
}

// --- Snowball, which has no version number ---

// A made-up word in a script, and the lower-case letters of that script.
struct StemmedScript {
  absl::string_view languages;
  absl::string_view word;
  char32_t first;
  char32_t last;
};
constexpr StemmedScript kStemmedScripts[] = {
    {"arabic", "استكتابل", 0x621, 0x64A},           {"armenian", "կատարանոտ", 0x561, 0x586},
    {"greek", "καταλοπερ", 0x3AC, 0x3CE},           {"hindi nepali", "कमलानगर", 0x915, 0x94D},
    {"russian serbian", "каталонер", 0x430, 0x45F}, {"tamil", "கமலாநகர", 0xB95, 0xBCD},
    {"yiddish", "קאטאלאנער", 0x5D0, 0x5F2},
};

// Words with long endings, and words that stemmers treat as exceptions.
constexpr absl::string_view kStemmedWords =
    "added biologist dying emergency evenings generously lateral nationalizations organic pasted "
    "proceeding skis universities vying hopefulness l'avion bijoux mauvaises heureusement "
    "continuations schülerinnen haeuser sammeln systeme ergebnisse mogelijkheden gemaakte "
    "informacion revolucion rápidamente divano abbandonarlo declarações ştiinţele științele "
    "möjligheterna paketet kærlighedens virksomhetene taloissammekin házaitokban kitaplarımızdan "
    "mempermainkan ёлками актёрский";

void DigestStemmer(const char* language, LibraryDigest* digest) {
  const std::unique_ptr<sb_stemmer, void (*)(sb_stemmer*)> stemmer(
      sb_stemmer_new(language, "UTF_8"), sb_stemmer_delete);
  if (stemmer == nullptr) return;
  const auto add = [&](absl::string_view word) {
    const sb_symbol* const stem =
        sb_stemmer_stem(stemmer.get(), reinterpret_cast<const sb_symbol*>(word.data()),
                        static_cast<int>(word.size()));
    if (stem == nullptr) return;
    digest->Add({reinterpret_cast<const char*>(stem),
                 static_cast<size_t>(sb_stemmer_length(stemmer.get()))});
  };
  for (const absl::string_view word : absl::StrSplit(kStemmedWords, ' ')) add(word);
  StemmedScript script{"", "kataloner", 'a', 'z'};
  for (const StemmedScript& other : kStemmedScripts) {
    if (other.languages.find(language) != absl::string_view::npos) script = other;
  }
  // The word gets each ending of up to two letters, or of three in the Latin script.
  std::vector<std::string> words = {std::string(script.word)};
  size_t next = 0;
  for (int letters = script.first == 'a' ? 3 : 2; letters > 0; --letters) {
    for (const size_t end = words.size(); next < end; ++next) {
      for (char32_t letter = script.first; letter <= script.last; ++letter) {
        words.push_back(words[next]);
        AppendCharacter(&words.back(), letter);
      }
    }
  }
  for (const std::string& word : words) add(word);
}

// The list of languages tells apart most releases, even if the sample does not.
void DigestStemmers(const std::string& language, LibraryDigest* digest) {
  for (const char** each = sb_stemmer_list(); *each != nullptr; ++each) {
    digest->Add(*each);
    if (language.empty()) DigestStemmer(*each, digest);
  }
  if (!language.empty()) DigestStemmer(language.c_str(), digest);
}

uint32_t TakeFingerprint(KeyLibrary::Kind kind, const std::string& part) {
  LibraryDigest digest;
  switch (kind) {
    case KeyLibrary::Kind::kCollation:
      DigestCollation(part, &digest);
      break;
    case KeyLibrary::Kind::kUnicode:
      DigestUnicode(&digest);
      break;
    case KeyLibrary::Kind::kCase:
      DigestCases(&digest);
      break;
    case KeyLibrary::Kind::kClasses:
      DigestClasses(&digest);
      break;
    case KeyLibrary::Kind::kStemmer:
      DigestStemmers(part, &digest);
      break;
    case KeyLibrary::Kind::kTimeZone:
      digest.Add(part.empty() ? OffsetsOfAllZones() : OffsetsOfZone(part));
      break;
  }
  return digest.fingerprint();
}

}  // namespace

uint32_t CurrentFingerprint(KeyLibrary::Kind kind, const std::string& part) {
  static GrowingList<KeyLibrary> known;
  const auto matches = [&](const KeyLibrary& one) { return one.kind == kind && one.part == part; };
  const auto take = [&] {
    return std::make_unique<KeyLibrary>(KeyLibrary{kind, part, TakeFingerprint(kind, part)});
  };
  return known.FindOrAdd(matches, take).fingerprint;
}

std::string DescribeLibrary(const KeyLibrary& library) {
  const std::string part = absl::StrCat("\"", library.part, "\"");
  switch (library.kind) {
    case KeyLibrary::Kind::kCollation:
      return "ICU's locale " + part;
    case KeyLibrary::Kind::kUnicode:
      return "ICU's Unicode tables";
    case KeyLibrary::Kind::kCase:
      return "the C library's case tables";
    case KeyLibrary::Kind::kClasses:
      return "the C library's character classes";
    case KeyLibrary::Kind::kStemmer:
      return library.part.empty() ? "Snowball's stemmers" : "Snowball's stemmer " + part;
    case KeyLibrary::Kind::kTimeZone:
      break;
  }
  return library.part.empty() ? "the time zone data" : "the time zone " + part;
}

}  // namespace sql
