// CREATE, ALTER and DROP of the dictionaries and configurations of text search.
#include <algorithm>
#include <memory>
#include <string>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/str_join.h"
#include "runtime/base/status_macros.h"
#include "sql/engine/catalog/object_kinds.h"
#include "sql/engine/catalog/objects/comments.h"
#include "sql/engine/catalog/objects/text_search.h"
#include "sql/engine/catalog/rights/rights.h"
#include "sql/engine/define/commands.h"
#include "sql/engine/define/drop.h"
#include "sql/engine/define/errors.h"
#include "sql/engine/define/names.h"
#include "sql/engine/expression/functions/objects/object_lookup.h"
#include "sql/engine/types/numbers/number_text.h"

namespace sql::define {
namespace {

using SearchAction = syntax::SearchCommand::Action;
using SearchOption = syntax::SearchCommand::Option;

Object::Kind SearchKindOf(const syntax::SearchCommand& written) {
  return written.dictionary ? Object::Kind::kSearchDictionary : Object::Kind::kSearchConfiguration;
}

std::string TextOfOption(const SearchOption& option) { return absl::StrJoin(option.value, "."); }

// Whether the option names this built-in object.
bool NamesBuiltIn(const SearchOption& option, const std::string& name) {
  return option.value == syntax::Name{name} || option.value == syntax::Name{"pg_catalog", name};
}

absl::Status CheckSearchNameFree(const Editor& editor, Object::Kind kind, const std::string& schema,
                                 const std::string& name) {
  if (FindSearchObject(editor.original(), kind, schema, name) == nullptr) return absl::OkStatus();
  return Error(sqlstate::kDuplicateObject, RecordOf(kind).noun, " ", Quoted(name),
               " already exists in schema ", Quoted(schema));
}

// --- Dictionaries ---

absl::StatusOr<SearchDictionary::Template> FindSearchTemplate(const Catalog& catalog,
                                                              const SearchOption& option) {
  if (NamesBuiltIn(option, "simple")) return SearchDictionary::Template::kSimple;
  if (NamesBuiltIn(option, "snowball")) return SearchDictionary::Template::kSnowball;
  if (!option.value.empty() && option.value.back() == "unaccent" &&
      catalog.FindExtension("unaccent") != nullptr)
    return SearchDictionary::Template::kUnaccent;
  // These read files of the server.
  for (const char* const name : {"ispell", "synonym", "thesaurus"}) {
    if (NamesBuiltIn(option, name))
      return NotSupported(absl::StrCat("the text search template ", name));
  }
  return Error(sqlstate::kUndefinedObject, "text search template ", Quoted(TextOfOption(option)),
               " does not exist");
}

// An option without a value is reset.
absl::Status SetDictionaryOption(const SearchOption& option, SearchDictionary* dictionary) {
  using enum SearchDictionary::Template;
  const std::string name = absl::AsciiStrToLower(option.name), value = TextOfOption(option);
  if (name == "stopwords" && dictionary->form != kUnaccent) {
    if (!value.empty() && !HasStopWords(value))
      return NotSupported(absl::StrCat("the file of stop words ", Quoted(value)));
    dictionary->stop_words = value;
  } else if (name == "language" && dictionary->form == kSnowball) {
    dictionary->language = absl::AsciiStrToLower(value);
    if (!value.empty() && !HasStemmer(dictionary->language)) {
      return Error(sqlstate::kUndefinedObject, "no Snowball stemmer available for language ",
                   Quoted(value), " and encoding \"UTF8\"");
    }
  } else if (name == "accept" && dictionary->form == kSimple) {
    ASSIGN_OR_RETURN(dictionary->accept, ParseBoolean(value.empty() ? "true" : value));
  } else if (name == "rules" && dictionary->form == kUnaccent) {
    if (value != "unaccent") return NotSupported(absl::StrCat("the file of rules ", Quoted(value)));
  } else {
    return Error(sqlstate::kInvalidParameter,
                 "unrecognized dictionary parameter: ", Quoted(option.name));
  }
  return absl::OkStatus();
}

absl::Status SetDictionaryOptions(const Catalog& catalog, const syntax::SearchCommand& written,
                                  SearchDictionary* dictionary) {
  std::vector<SearchOption> options = written.options;
  if (written.action == SearchAction::kCreate) {
    const auto form = std::ranges::find(options, "template", &SearchOption::name);
    if (form == options.end())
      return Error(sqlstate::kInvalidObjectDefinition, "text search template is required");
    ASSIGN_OR_RETURN(dictionary->form, FindSearchTemplate(catalog, *form));
    options.erase(form);
  }
  for (const SearchOption& option : options)
    RETURN_IF_ERROR(SetDictionaryOption(option, dictionary));
  if (dictionary->form == SearchDictionary::Template::kSnowball && dictionary->language.empty())
    return Error(sqlstate::kInvalidParameter, "missing Language parameter");
  return absl::OkStatus();
}

// --- Configurations ---

absl::Status StartConfiguration(const Catalog& catalog, const syntax::SearchCommand& written,
                                SearchConfiguration* configuration) {
  for (const SearchOption& option : written.options) {
    if (option.name == "copy" && !option.value.empty()) {
      ASSIGN_OR_RETURN(const Object* const source,
                       RequireSearchObject(configuration->kind, option.value, catalog));
      RETURN_IF_ERROR(Rights(catalog).RequireOnSchema(source->schema, privilege::kUsage));
      configuration->mapping = source->As<SearchConfiguration>()->mapping;
    } else if (option.name != "parser") {
      return Error(sqlstate::kSyntaxError, "text search configuration parameter ",
                   Quoted(option.name), " not recognized");
    } else if (!NamesBuiltIn(option, "default")) {
      return Error(sqlstate::kUndefinedObject, "text search parser ", Quoted(TextOfOption(option)),
                   " does not exist");
    }
  }
  if (written.options.size() == 1) return absl::OkStatus();
  return Error(sqlstate::kSyntaxError, "cannot specify both PARSER and COPY options");
}

absl::Status EditMapping(const syntax::SearchCommand& written, Editor* editor,
                         SearchConfiguration* configuration) {
  std::vector<uint32_t> oids;
  for (const syntax::Name& name : written.dictionaries) {
    ASSIGN_OR_RETURN(
        const Object* const dictionary,
        RequireSearchObject(Object::Kind::kSearchDictionary, name, editor->original()));
    RETURN_IF_ERROR(editor->rights().RequireOnSchema(dictionary->schema, privilege::kUsage));
    oids.push_back(OidOf(*dictionary));
  }
  for (const std::string& token : written.tokens) {
    if (std::ranges::count(TokenTypes(), token, &TokenType::alias) == 0)
      return Error(sqlstate::kInvalidParameter, "token type ", Quoted(token), " does not exist");
  }
  auto& mapping = configuration->mapping;
  for (const auto& [kind, alias, description] : TokenTypes()) {
    if (!written.tokens.empty() && std::ranges::count(written.tokens, alias) == 0) continue;
    const bool mapped = mapping.contains(kind);
    const std::string what = absl::StrCat("mapping for token type ", Quoted(alias));
    if (written.action == SearchAction::kReplaceDictionary) {
      if (mapped) std::ranges::replace(mapping[kind], oids[0], oids[1]);
    } else if (written.action == SearchAction::kDropMapping) {
      if (mapping.erase(kind) > 0) continue;
      RETURN_IF_ERROR(editor->SkipIf(written.if_exists,
                                     Error(sqlstate::kUndefinedObject, what, " does not exist")));
    } else if (written.action == SearchAction::kAddMapping && mapped) {
      return Error(sqlstate::kUniqueViolation, what, " already exists");
    } else {
      mapping[kind] = oids;
    }
  }
  return absl::OkStatus();
}

// --- Both ---

absl::Status CreateSearchObject(const syntax::SearchCommand& written, Editor* editor) {
  const syntax::Name& name = written.names.front();
  ASSIGN_OR_RETURN(const std::string schema, CreationSchema(name, /*temporary=*/false, editor));
  if (const absl::Status free =
          CheckSearchNameFree(*editor, SearchKindOf(written), schema, name.back());
      !free.ok()) {
    // Migrations catch this code, which PostgreSQL gets from an index of its catalog.
    return SqlError(sqlstate::kUniqueViolation, ReportOf(free).message);
  }
  ASSIGN_OR_RETURN(Object* const object,
                   editor->CreateObject(SearchKindOf(written), schema, name.back()));
  return written.dictionary
             ? SetDictionaryOptions(editor->original(), written, object->As<SearchDictionary>())
             : StartConfiguration(editor->original(), written, object->As<SearchConfiguration>());
}

absl::StatusOr<const Object*> RequireOwnSearchObject(const Editor& editor, Object::Kind kind,
                                                     const syntax::Name& name) {
  ASSIGN_OR_RETURN(const Object* const object, RequireSearchObject(kind, name, editor.original()));
  if (editor.FindObject(object->id) != object)
    return NotSupported(absl::StrCat("a change of a built-in ", RecordOf(kind).noun));
  RETURN_IF_ERROR(Rights(editor.original()).RequireOwner(*object));
  return object;
}

absl::Status DropSearchObjects(const syntax::SearchCommand& written, Editor* editor) {
  std::vector<Part> parts;
  for (const syntax::Name& name : written.names) {
    const auto found = RequireOwnSearchObject(*editor, SearchKindOf(written), name);
    if (found.ok()) {
      parts.push_back({Part::Kind::kObject, (*found)->id});
      continue;
    }
    const bool missing = HasState(found.status(), sqlstate::kUndefinedObject) ||
                         HasState(found.status(), sqlstate::kInvalidSchema);
    RETURN_IF_ERROR(editor->SkipIf(written.if_exists && missing, found.status()));
  }
  return DropParts(parts, written.cascade, editor);
}

absl::Status MoveSearchObject(const std::string& schema, const std::string& name, Editor* editor,
                              Object* object) {
  RETURN_IF_ERROR(CheckSearchNameFree(*editor, object->kind, schema, name));
  object->schema = schema;
  object->name = name;
  return absl::OkStatus();
}

}  // namespace

absl::Status Apply(const syntax::SearchCommand& written, Editor* editor) {
  if (written.action == SearchAction::kCreate) return CreateSearchObject(written, editor);
  if (written.action == SearchAction::kDrop) return DropSearchObjects(written, editor);
  ASSIGN_OR_RETURN(const Object* const found,
                   RequireOwnSearchObject(*editor, SearchKindOf(written), written.names.front()));
  if (written.action == SearchAction::kComment) {
    const std::shared_ptr<Object> commented = CopyObject(*found);
    commented->comments.clear();
    if (!written.text.empty()) commented->comments[CommentKey()] = written.text;
    editor->result().annotations[found->id] = commented;
    return absl::OkStatus();
  }
  Object* const object = editor->Edit<Object>(found->id);
  switch (written.action) {
    case SearchAction::kSetOptions:
      return SetDictionaryOptions(editor->original(), written, object->As<SearchDictionary>());
    case SearchAction::kRename:
      return MoveSearchObject(found->schema, written.text, editor, object);
    case SearchAction::kSetSchema: {
      ASSIGN_OR_RETURN(const std::string schema,
                       CreationSchema({written.text, found->name}, /*temporary=*/false, editor));
      if (schema == found->schema) return absl::OkStatus();
      return MoveSearchObject(schema, found->name, editor, object);
    }
    case SearchAction::kSetOwner:
      return editor->SetOwner(written.text, object);
    default:
      return EditMapping(written, editor, object->As<SearchConfiguration>());
  }
}

}  // namespace sql::define
