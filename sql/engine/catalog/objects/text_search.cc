#include "sql/engine/catalog/objects/text_search.h"

#include <algorithm>
#include <memory>
#include <set>

#include "sql/engine/catalog/object_kinds.h"
#include "sql/engine/catalog/oids.h"

namespace sql {
namespace {

constexpr TokenType kTokenTypes[] = {
    {TokenKind::kAsciiWord, "asciiword", "Word, all ASCII"},
    {TokenKind::kWord, "word", "Word, all letters"},
    {TokenKind::kNumWord, "numword", "Word, letters and digits"},
    {TokenKind::kEmail, "email", "Email address"},
    {TokenKind::kUrl, "url", "URL"},
    {TokenKind::kHost, "host", "Host"},
    {TokenKind::kScientific, "sfloat", "Scientific notation"},
    {TokenKind::kVersion, "version", "Version number"},
    {TokenKind::kNumPart, "hword_numpart", "Hyphenated word part, letters and digits"},
    {TokenKind::kPart, "hword_part", "Hyphenated word part, all letters"},
    {TokenKind::kAsciiPart, "hword_asciipart", "Hyphenated word part, all ASCII"},
    {TokenKind::kBlank, "blank", "Space symbols"},
    {TokenKind::kTag, "tag", "XML tag"},
    {TokenKind::kProtocol, "protocol", "Protocol head"},
    {TokenKind::kNumHyphenated, "numhword", "Hyphenated word, letters and digits"},
    {TokenKind::kAsciiHyphenated, "asciihword", "Hyphenated word, all ASCII"},
    {TokenKind::kHyphenated, "hword", "Hyphenated word, all letters"},
    {TokenKind::kUrlPath, "url_path", "URL path"},
    {TokenKind::kFile, "file", "File or path name"},
    {TokenKind::kFloat, "float", "Decimal notation"},
    {TokenKind::kSigned, "int", "Signed integer"},
    {TokenKind::kUnsigned, "uint", "Unsigned integer"},
    {TokenKind::kEntity, "entity", "XML entity"},
};

constexpr uint32_t kSimpleConfigurationOid = 3748, kSimpleDictionaryOid = 3765;

// Each language takes two OIDs, for its dictionary and its configuration. Add new ones at the end.
constexpr uint32_t kFirstLanguageOid = 13151;
struct SearchLanguage {
  std::string_view name;
  bool has_stop_words = false;
};
constexpr SearchLanguage kSearchLanguages[] = {
    {"arabic"},          {"armenian"},      {"basque"},          {"catalan"},
    {"danish", true},    {"dutch", true},   {"english", true},   {"finnish", true},
    {"french", true},    {"german", true},  {"greek"},           {"hindi"},
    {"hungarian", true}, {"indonesian"},    {"irish"},           {"italian", true},
    {"lithuanian"},      {"nepali", true},  {"norwegian", true}, {"portuguese", true},
    {"romanian"},        {"russian", true}, {"serbian"},         {"spanish", true},
    {"swedish", true},   {"tamil"},         {"turkish", true},   {"yiddish"},
};

class BuiltInSearchObjects {
 public:
  BuiltInSearchObjects() {
    AddDictionary(kSimpleDictionaryOid, "simple", SearchDictionary::Template::kSimple);
    AddDictionary(kUnaccentDictionaryOid, "unaccent", SearchDictionary::Template::kUnaccent);
    AddConfiguration(kSimpleConfigurationOid, "simple", kSimpleDictionaryOid, kSimpleDictionaryOid);
    const auto oid_of = [](std::string_view name) -> uint32_t {
      const auto* const found = std::ranges::find(kSearchLanguages, name, &SearchLanguage::name);
      return kFirstLanguageOid + 2 * (found - kSearchLanguages);
    };
    for (const auto& [name, has_stop_words] : kSearchLanguages) {
      SearchDictionary* const stems = AddDictionary(oid_of(name), std::string(name) + "_stem",
                                                    SearchDictionary::Template::kSnowball);
      stems->language = name;
      if (has_stop_words) stems->stop_words = name;
      const bool english_in_ascii = name == "hindi" || name == "russian";
      AddConfiguration(oid_of(name) + 1, name, oid_of(english_in_ascii ? "english" : name),
                       oid_of(name));
    }
  }

  const std::map<int64_t, std::shared_ptr<Object>>& by_oid() const { return by_oid_; }

 private:
  Object* Add(Object::Kind kind, uint32_t oid, std::string_view name) {
    by_oid_[oid] = NewObject(
        {.id = ObjectId(oid), .schema = "pg_catalog", .name = std::string(name), .kind = kind});
    return by_oid_[oid].get();
  }

  SearchDictionary* AddDictionary(uint32_t oid, std::string_view name,
                                  SearchDictionary::Template form) {
    auto* const dictionary =
        Add(Object::Kind::kSearchDictionary, oid, name)->As<SearchDictionary>();
    dictionary->form = form;
    return dictionary;
  }

  void AddConfiguration(uint32_t oid, std::string_view name, uint32_t ascii_words, uint32_t words) {
    using enum TokenKind;
    auto& mapping =
        Add(Object::Kind::kSearchConfiguration, oid, name)->As<SearchConfiguration>()->mapping;
    for (const TokenType& type : kTokenTypes) mapping[type.kind] = {kSimpleDictionaryOid};
    for (const TokenKind kind : {kBlank, kTag, kProtocol, kEntity}) mapping.erase(kind);
    for (const TokenKind kind : {kAsciiWord, kAsciiHyphenated, kAsciiPart})
      mapping[kind] = {ascii_words};
    for (const TokenKind kind : {kWord, kHyphenated, kPart}) mapping[kind] = {words};
  }

  std::map<int64_t, std::shared_ptr<Object>> by_oid_;
};

const std::map<int64_t, std::shared_ptr<Object>>& BuiltInsOfSearch() {
  static const auto* const objects = new BuiltInSearchObjects();
  return objects->by_oid();
}

}  // namespace

absl::Span<const TokenType> TokenTypes() { return kTokenTypes; }

absl::Span<const uint32_t> SearchConfiguration::DictionariesFor(TokenKind token) const {
  const auto found = mapping.find(token);
  return found == mapping.end() ? absl::Span<const uint32_t>() : found->second;
}

bool HasStemmer(std::string_view language) {
  return language == "porter" ||
         std::ranges::count(kSearchLanguages, language, &SearchLanguage::name) > 0;
}

bool HasStopWords(std::string_view language) {
  const auto* const found = std::ranges::find(kSearchLanguages, language, &SearchLanguage::name);
  return found != std::end(kSearchLanguages) && found->has_stop_words;
}

std::vector<ObjectId> DictionariesUsedBy(const Object& object) {
  std::set<ObjectId> used;
  const auto* const configuration = object.As<SearchConfiguration>();
  if (configuration == nullptr) return {};
  for (const auto& [token, dictionaries] : configuration->mapping) {
    for (const uint32_t oid : dictionaries) {
      if (!BuiltInsOfSearch().contains(oid)) used.emplace(oid);
    }
  }
  return {used.begin(), used.end()};
}

bool UsesUnaccent(const Object& object) {
  if (const auto* const dictionary = object.As<SearchDictionary>())
    return dictionary->form == SearchDictionary::Template::kUnaccent;
  return std::ranges::any_of(object.As<SearchConfiguration>()->mapping, [](const auto& entry) {
    return std::ranges::count(entry.second, kUnaccentDictionaryOid) > 0;
  });
}

const Object* FindSearchObject(const Catalog* catalog, int64_t oid) {
  if (const auto found = BuiltInsOfSearch().find(oid); found != BuiltInsOfSearch().end())
    return found->second.get();
  const Object* const stored =
      catalog == nullptr ? nullptr : catalog->Find(ObjectId(static_cast<uint64_t>(oid)));
  const bool fits = stored != nullptr && IsSearchObject(*stored);
  return fits && stored->database == catalog->scope().database ? stored : nullptr;
}

const Object* FindSearchObject(const Catalog& catalog, Object::Kind kind, std::string_view schema,
                               std::string_view name) {
  if (schema.empty()) {
    for (const std::string& next : catalog.lookup_path()) {
      if (next == catalog.scope().temporary_schema) continue;
      if (const Object* const found = FindSearchObject(catalog, kind, next, name)) return found;
    }
    return nullptr;
  }
  for (const auto& [oid, object] : BuiltInsOfSearch()) {
    if (object->kind == kind && object->name == name &&
        SchemaOfSearchObject(catalog, *object) == schema)
      return object.get();
  }
  return catalog.Find(RecordOf(kind).names, schema, name);
}

std::vector<const Object*> SearchObjects(const Catalog& catalog, Object::Kind kind) {
  std::vector<const Object*> found;
  for (const auto& [oid, object] : BuiltInsOfSearch()) {
    if (object->kind == kind && !SchemaOfSearchObject(catalog, *object).empty())
      found.push_back(object.get());
  }
  for (const Object* const stored :
       catalog.objects().Listed<Object>(ObjectSet::List::OfKind(kind))) {
    if (stored->database == catalog.scope().database) found.push_back(stored);
  }
  return found;
}

std::string_view SchemaOfSearchObject(const Catalog& catalog, const Object& object) {
  if (OidOf(object) != kUnaccentDictionaryOid) return object.schema;
  const ExtensionDefinition* const extension = catalog.FindExtension("unaccent");
  return extension != nullptr ? std::string_view(extension->schema) : "";
}

}  // namespace sql
