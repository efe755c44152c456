#include "sql/engine/catalog/records/search_records.h"

#include "sql/engine/catalog/objects/text_search.h"

namespace sql {

void EncodeSearchObject(const Object& object, isochron::sql::TextSearch* out) {
  if (const auto* const dictionary = object.As<SearchDictionary>()) {
    out->set_form(static_cast<uint32_t>(dictionary->form));
    out->set_language(dictionary->language);
    out->set_stop_words(dictionary->stop_words);
    out->set_accept(dictionary->accept);
    return;
  }
  for (const auto& [token, dictionaries] : object.As<SearchConfiguration>()->mapping) {
    isochron::sql::TextSearch::Mapping* const mapping = out->add_mappings();
    mapping->set_token(static_cast<uint32_t>(token));
    mapping->mutable_dictionaries()->Add(dictionaries.begin(), dictionaries.end());
  }
}

void DecodeSearchObject(const isochron::sql::TextSearch& in, Object* object) {
  if (auto* const dictionary = object->As<SearchDictionary>()) {
    dictionary->form = static_cast<SearchDictionary::Template>(in.form());
    dictionary->language = in.language();
    dictionary->stop_words = in.stop_words();
    dictionary->accept = in.accept();
    return;
  }
  for (const isochron::sql::TextSearch::Mapping& mapping : in.mappings()) {
    object->As<SearchConfiguration>()->mapping[static_cast<TokenKind>(mapping.token())].assign(
        mapping.dictionaries().begin(), mapping.dictionaries().end());
  }
}

}  // namespace sql
