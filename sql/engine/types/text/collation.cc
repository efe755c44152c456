#include "sql/engine/types/text/collation.h"

#include <unicode/ucasemap.h>
#include <unicode/ucol.h>
#include <unicode/uloc.h>
#include <unicode/ustring.h>

#include <algorithm>
#include <memory>
#include <utility>

#include "absl/strings/str_cat.h"
#include "sql/engine/types/error.h"
#include "sql/engine/types/text/growing_list.h"

namespace sql {
namespace {

std::string VersionOfCollator(const UCollator* collator) {
  UVersionInfo version;
  ucol_getVersion(collator, version);
  char text[U_MAX_VERSION_STRING_LENGTH];
  u_versionToString(version, text);
  return text;
}

int32_t IcuLength(size_t size) { return static_cast<int32_t>(size); }

// Calls an ICU function that returns the length of its result, again if `guess` was too small.
template <typename Text, typename Fill>
Text WrittenByIcu(size_t guess, const Fill& fill) {
  Text text(guess, {});
  const auto length = static_cast<size_t>(fill(text.data(), IcuLength(guess)));
  text.resize(length);
  if (length > guess) fill(text.data(), IcuLength(length));
  return text;
}

std::vector<BuiltInCollation> ListBuiltInCollations() {
  std::vector<BuiltInCollation> all = {{{"default"}, kDefaultCollationOid},
                                       {{"C", 0, "C"}, kBytesCollationOid},
                                       {{"POSIX", 0, "POSIX"}, 951}};
  const auto add = [&all](std::string name, std::string locale, bool icu) {
    constexpr uint32_t kFirstOid = 12'000;
    all.push_back({{std::move(name), 0, std::move(locale), icu},
                   kFirstOid + static_cast<uint32_t>(all.size())});
  };
  add("ucs_basic", "C", /*icu=*/false);
  add("C.utf8", "C.utf8", /*icu=*/false);
  add("und-x-icu", "und", /*icu=*/true);
  for (int32_t i = 0; i < uloc_countAvailable(); ++i) {
    char tag[ULOC_FULLNAME_CAPACITY];
    UErrorCode status = U_ZERO_ERROR;
    uloc_toLanguageTag(uloc_getAvailable(i), tag, sizeof(tag), /*strict=*/1, &status);
    if (status == U_ZERO_ERROR) add(absl::StrCat(tag, "-x-icu"), tag, /*icu=*/true);
  }
  // The C library's names stand for ICU's order too. They have a language and a country.
  for (int32_t i = 0; i < uloc_countAvailable(); ++i) {
    const std::string name = uloc_getAvailable(i);
    if (name.size() == 5 && name[2] == '_')
      add(name + ".utf8", name.substr(0, 2) + "-" + name.substr(3), /*icu=*/true);
  }
  add("en_US", "en-US", /*icu=*/true);
  return all;
}

}  // namespace

bool CollationPtr::IsBytewise() const { return !collation_->spec().icu; }

Collation::Collation(CollationSpec spec) : spec_(std::move(spec)) {
  if (!spec_.icu) return;
  UErrorCode status = U_ZERO_ERROR;
  collator_ = ucol_open(spec_.locale.c_str(), &status);
  outdated_ = collator_ == nullptr || VersionOfCollator(collator_) != spec_.version;
  status = U_ZERO_ERROR;
  if (collator_ == nullptr) collator_ = ucol_open("", &status);
}

Collation::~Collation() { ucol_close(collator_); }

CollationPtr Collation::Of(const CollationSpec& spec) {
  static GrowingList<Collation> all;
  CollationSpec wanted = spec;
  if (spec.icu && spec.version.empty()) wanted.version = VersionOfLocale(spec.locale).value_or("");
  return CollationPtr(&all.FindOrAdd(
      [&wanted](const Collation& known) { return known.spec_ == wanted; },
      [&wanted] { return std::unique_ptr<const Collation>(new Collation(wanted)); }));
}

CollationPtr Collation::Undetermined() {
  static const CollationPtr undetermined = Of({.name = "", .locale = "und", .icu = true});
  return undetermined;
}

bool Collation::IsNamedLike(const Collation& other) const {
  return spec_.oid == other.spec_.oid && (spec_.oid != 0 || spec_.name == other.spec_.name);
}

int Collation::Compare(absl::string_view a, absl::string_view b) const {
  if (a == b) return 0;
  UErrorCode status = U_ZERO_ERROR;
  const int order = ucol_strcollUTF8(collator_, a.data(), IcuLength(a.size()), b.data(),
                                     IcuLength(b.size()), &status);
  return order == 0 && spec_.deterministic ? a.compare(b) : order;
}

// ICU's key ends with its only zero byte.
std::string Collation::KeyOf(absl::string_view text) const {
  const auto wide = WrittenByIcu<std::u16string>(text.size(), [text](UChar* out, int32_t room) {
    int32_t length = 0;
    UErrorCode status = U_ZERO_ERROR;
    u_strFromUTF8WithSub(out, room, &length, text.data(), IcuLength(text.size()), 0xFFFD, nullptr,
                         &status);
    return length;
  });
  auto key = WrittenByIcu<std::string>(2 * text.size() + 16, [&](char* out, int32_t room) {
    return ucol_getSortKey(collator_, wide.data(), IcuLength(wide.size()),
                           reinterpret_cast<uint8_t*>(out), room);
  });
  if (spec_.deterministic) absl::StrAppend(&key, text);
  return key;
}

absl::string_view Collation::TextOfKey(absl::string_view key) {
  return key.substr(key.find('\0') + 1);
}

std::string Collation::ToCase(Case wanted, absl::string_view text) const {
  UErrorCode opened = U_ZERO_ERROR;
  const std::unique_ptr<UCaseMap, void (*)(UCaseMap*)> map(
      ucasemap_open(spec_.locale.c_str(), 0, &opened), ucasemap_close);
  if (map == nullptr) return std::string(text);
  return WrittenByIcu<std::string>(text.size(), [&](char* out, int32_t room) {
    UErrorCode status = U_ZERO_ERROR;
    const int32_t size = IcuLength(text.size());
    if (wanted == Case::kTitle)
      return ucasemap_utf8ToTitle(map.get(), out, room, text.data(), size, &status);
    return (wanted == Case::kLower ? ucasemap_utf8ToLower : ucasemap_utf8ToUpper)(
        map.get(), out, room, text.data(), size, &status);
  });
}

absl::StatusOr<std::string> VersionOfLocale(const std::string& locale) {
  UErrorCode status = U_ZERO_ERROR;
  const std::unique_ptr<UCollator, void (*)(UCollator*)> collator(
      ucol_open(locale.c_str(), &status), ucol_close);
  if (collator != nullptr) return VersionOfCollator(collator.get());
  return SqlError(sqlstate::kInvalidParameter, absl::StrCat("could not open collator for locale \"",
                                                            locale, "\": ", u_errorName(status)));
}

const std::vector<BuiltInCollation>& BuiltInCollations() {
  static const auto* const all = new std::vector<BuiltInCollation>(ListBuiltInCollations());
  return *all;
}

const BuiltInCollation* FindBuiltInCollation(absl::string_view name) {
  const auto found = std::ranges::find_if(
      BuiltInCollations(), [name](const BuiltInCollation& each) { return each.spec.name == name; });
  return found == BuiltInCollations().end() ? nullptr : &*found;
}

bool IsLibcCollationName(absl::string_view name) {
  return name.size() > 2 && name[2] == '_' && FindBuiltInCollation(name) != nullptr;
}

bool MayHoldStrings(const Type& type) {
  return type.id == TypeId::kJsonb || type.id == TypeId::kRecord;
}

bool TakesDatabaseOrder(const Type& type) {
  return !type.collation &&
         (MayHoldStrings(type) || (IsCollatable(type) && type.id != TypeId::kName));
}

uint32_t CollationOidOf(const Type& type) {
  if (!IsCollatable(type)) return 0;
  if (!type.collation) return type.id == TypeId::kName ? kBytesCollationOid : kDefaultCollationOid;
  if (type.collation->spec().oid != 0) return type.collation->spec().oid;
  const BuiltInCollation* const built_in = FindBuiltInCollation(type.collation->spec().name);
  return built_in != nullptr ? built_in->oid : 0;
}

}  // namespace sql
