// Catalog information functions, used by psql's \d and by the schema introspection of drivers.
#include <algorithm>
#include <cstdint>
#include <optional>
#include <string>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "runtime/base/status_macros.h"
#include "sql/engine/catalog/catalog.h"
#include "sql/engine/catalog/objects/comments.h"
#include "sql/engine/catalog/objects/text_search.h"
#include "sql/engine/catalog/oids.h"
#include "sql/engine/catalog/rights/cluster_privileges.h"
#include "sql/engine/catalog/rights/privileges.h"
#include "sql/engine/expression/function_library.h"
#include "sql/engine/expression/functions/objects/object_lookup.h"
#include "sql/engine/expression/functions/objects/object_text.h"
#include "sql/engine/expression/functions/objects/trigger_text.h"
#include "sql/engine/expression/functions/texts/identifier.h"
#include "sql/engine/expression/functions/texts/name_quoting.h"
#include "sql/engine/expression/operator_lookup.h"
#include "sql/engine/expression/registered.h"
#include "sql/engine/expression/registry.h"
#include "sql/engine/expression/wrap.h"
#include "sql/engine/types/error.h"
#include "sql/engine/types/text/collation.h"

namespace sql {
namespace {

CatalogObject ObjectOf(const Evaluation& in, int64_t oid) {
  return FindObject(in.session->catalog(), static_cast<uint32_t>(oid));
}

// --- Types and roles ---

Datum FormatType(const Evaluation& in, const Datum& oid, const Datum& modifier) {
  if (oid.is_null()) return Datum();
  if (oid.integer() == 0) return Datum("-");
  if (const auto name = NameOfTypeWithoutValues(*in.catalog(), oid.integer())) return Datum(*name);
  std::optional<Type> type = TypeOfOid(in.session->catalog(), static_cast<uint32_t>(oid.integer()));
  if (!type) return Datum("???");
  if (!modifier.is_null() && !type->definition && !IsVector(*type))
    type->modifier = static_cast<int32_t>(modifier.integer());
  if (type->definition || !ExtensionOf(type->id).empty())
    return Datum(ShownName(in.session->catalog(), *type));
  if (modifier.is_null() || IsVector(*type)) return Datum(TypeName(*type));
  // "character" would be read back as character(1).
  if (type->id == TypeId::kBpchar && type->modifier < 0) {
    return Datum(type->array ? "bpchar[]" : "bpchar");
  }
  return Datum(TypeName(*type));
}

// The built-in role that owns all objects is shown under the name of the session's user.
std::string UserOfId(const Evaluation& in, int64_t oid) {
  const std::string* const name =
      NameOfRole(in.session->catalog(), static_cast<uint32_t>(oid), in.session->user());
  return name != nullptr ? *name : absl::StrCat("unknown (OID=", oid, ")");
}

// Implements acldefault(): the privileges on an object for which nothing was granted or revoked.
absl::StatusOr<Array> DefaultPrivileges(const Evaluation& in, const std::string& kind,
                                        int64_t role) {
  struct Privileges {
    absl::string_view kind, of_owner, of_public;
  };
  constexpr Privileges kDefaults[] = {
      {"c", "", ""},   {"r", "arwdDxt", ""}, {"s", "rwU", ""}, {"d", "CTc", "Tc"}, {"f", "X", "X"},
      {"l", "U", "U"}, {"L", "rw", ""},      {"n", "UC", ""},  {"p", "sA", ""},    {"t", "C", ""},
      {"F", "U", ""},  {"S", "U", ""},       {"T", "U", "U"},
  };
  const std::string owner = QuoteIdentifier(UserOfId(in, role));
  const auto is_withheld = [&in](ClusterPrivilege which) {
    return IsWithheld(in.session->catalog(), which);
  };
  for (const Privileges& known : kDefaults) {
    if (known.kind != kind) continue;
    Array items;
    // pg_dumpall writes only the differences from this result, so it would miss the REVOKE.
    if (kind == "p" && std::ranges::any_of(kAllClusterPrivileges, is_withheld))
      items.elements.emplace_back(absl::StrCat("=s/", owner));
    if (!known.of_public.empty())
      items.elements.emplace_back(absl::StrCat("=", known.of_public, "/", owner));
    if (!known.of_owner.empty())
      items.elements.emplace_back(absl::StrCat(owner, "=", known.of_owner, "/", owner));
    return items;
  }
  return SqlError(sqlstate::kInvalidParameter, absl::StrCat("unrecognized object type: ", kind));
}

// Returns 0 for the empty name, which stands for PUBLIC.
absl::StatusOr<int64_t> RoleOfAclItem(const Evaluation& in, absl::string_view quoted) {
  if (quoted.empty()) return 0;
  ASSIGN_OR_RETURN(const std::vector<std::string> name, SplitIdentifiers(quoted));
  RETURN_IF_ERROR(RequireRole(name.back(), *in.session));
  return OidOfRole(in.session->catalog(), in.session->catalog().FindRole(name.back()),
                   in.session->user());
}

// Implements aclexplode(): a row for each privilege of items such as "ada=r*w/ben".
absl::StatusOr<Array> ExplodeAcl(const Function& self, const Evaluation& in, const Array& acl) {
  Array rows;
  for (const Datum& element : acl.elements) {
    const std::string item = element.is_null() ? "" : element.text();
    size_t equals = 0;
    for (bool quoted = false; equals < item.size() && (quoted || item[equals] != '='); ++equals) {
      quoted ^= item[equals] == '"';
    }
    const size_t slash = item.find('/', equals);
    if (slash == std::string::npos) {
      return SqlError(sqlstate::kInvalidText, absl::StrCat("invalid ACL item \"", item, "\""));
    }
    ASSIGN_OR_RETURN(const int64_t grantee, RoleOfAclItem(in, item.substr(0, equals)));
    ASSIGN_OR_RETURN(const int64_t grantor, RoleOfAclItem(in, item.substr(slash + 1)));
    for (const auto& [bit, letter, word] : NamesOfPrivileges(UINT16_MAX)) {
      const size_t at = item.find(letter, equals);
      if (at > slash) continue;
      rows.elements.emplace_back(Record{
          self.result,
          {Datum(grantor), Datum(grantee), Datum(std::string(word)), Datum(item[at + 1] == '*')}});
    }
  }
  return rows;
}

std::string EncodingName(int64_t encoding) {
  constexpr int64_t kUtf8 = 6;
  return encoding == kUtf8 ? "UTF8" : encoding == 0 ? "SQL_ASCII" : "";
}
int64_t EncodingOfName(const std::string& name) {
  return absl::EqualsIgnoreCase(name, "utf8") || absl::EqualsIgnoreCase(name, "utf-8") ? 6 : -1;
}

// --- Visibility in the search path ---

std::optional<bool> TableIsVisible(const Evaluation& in, int64_t oid) {
  const CatalogObject object = ObjectOf(in, oid);
  if (!IsInPgClass(object)) return std::nullopt;
  return IsOnSearchPath(in.session->catalog(), object);
}

std::optional<bool> TypeIsVisible(const Evaluation& in, int64_t oid) {
  if (const auto name = NameOfTypeWithoutValues(*in.catalog(), oid))
    return !absl::StrContains(*name, '.');
  const std::optional<Type> type = TypeOfOid(in.session->catalog(), static_cast<uint32_t>(oid));
  if (!type) return std::nullopt;
  return IsOnSearchPath(in.session->catalog(), *type);
}

int64_t OwnTemporarySchema(const Evaluation& in) {
  const Catalog& catalog = in.session->catalog();
  const Object* const schema = catalog.FindSchema(catalog.scope().temporary_schema);
  return schema == nullptr ? 0 : OidOf(*schema);
}

bool IsOtherTemporarySchema(const Evaluation& in, int64_t oid) {
  const Object* const schema = in.session->catalog().Find(ObjectId(static_cast<uint64_t>(oid)));
  return schema != nullptr && schema->kind == Table::Kind::kSchema && schema->temporary() &&
         oid != OwnTemporarySchema(in);
}

// For the kinds of objects that users cannot create.
bool IsVisible(int64_t) { return true; }

bool OperatorIsVisible(const Evaluation& in, int64_t oid) {
  const UserOperator* const own = UserOperatorWithOid(*in.catalog(), oid);
  return own == nullptr || IsOnSearchPath(*in.catalog(), *own);
}

std::optional<bool> SearchObjectIsVisible(const Evaluation& in, int64_t oid) {
  const Object* const object = FindSearchObject(in.catalog(), oid);
  if (object == nullptr) return std::nullopt;
  return FindSearchObject(*in.catalog(), object->kind, "", object->name) == object;
}

// --- Collations ---

bool CollationIsVisible(const Evaluation& in, int64_t oid) {
  const Catalog& catalog = in.session->catalog();
  const auto* const created =
      ObjectAs<CollationDefinition>(catalog.Find(ObjectId(static_cast<uint64_t>(oid))));
  return created == nullptr || catalog.FindCollation("", created->name) == created;
}

// The resolver puts the collation of the argument into the signature.
std::optional<std::string> CollationFor(const Function& self, const Evaluation& in, const Datum&) {
  const CollationPtr collation = self.arguments[0].collation;
  if (collation.get() == Collation::Undetermined().get()) return std::nullopt;
  if (!collation) return QuoteIdentifier("default");
  return CollationName(in.session->catalog(), collation->spec().oid, collation->spec().name);
}

absl::StatusOr<Datum> ActualCollationVersion(const Evaluation& in, int64_t oid) {
  const Object* const object = in.session->catalog().Find(ObjectId(static_cast<uint64_t>(oid)));
  const auto* const created = ObjectAs<CollationDefinition>(object);
  const auto built_in = std::ranges::find(BuiltInCollations(), oid, &BuiltInCollation::oid);
  if (created == nullptr && built_in == BuiltInCollations().end())
    return SqlError(sqlstate::kUndefinedObject,
                    absl::StrCat("collation with OID ", oid, " does not exist"));
  if (!(created != nullptr ? created->icu : built_in->spec.icu)) return Datum();
  return absl::StatusOr<Datum>(
      VersionOfLocale(created != nullptr ? created->locale : built_in->spec.locale));
}

// --- Definitions ---

// Returns the definition of one index column, or of the whole index if `number` is 0.
std::optional<std::string> IndexColumnDefinition(const Evaluation& in, int64_t oid, int64_t number,
                                                 bool pretty) {
  const CatalogObject object = ObjectOf(in, oid);
  if (object.index == nullptr) return std::nullopt;
  const Index& index = *object.index;
  if (number == 0) return ShownIndex(DisplayFor(*in.session, pretty), *object.table, index);
  std::vector<size_t> columns;
  for (const IndexColumn& key : index.WrittenColumns()) columns.push_back(key.column);
  for (const size_t column : index.WrittenInclude()) columns.push_back(column);
  if (number < 0 || number > std::ssize(columns)) return "";
  const size_t column = columns[static_cast<size_t>(number) - 1];
  return ShownIndexColumn(DisplayFor(*in.session, pretty), *object.table, column);
}
std::optional<std::string> IndexDefinition(const Evaluation& in, int64_t oid) {
  return IndexColumnDefinition(in, oid, 0, /*pretty=*/false);
}

// Implements pg_index_column_has_property(). Null means that the question does not apply.
std::optional<bool> IndexColumnProperty(const Evaluation& in, int64_t oid, int64_t number,
                                        const std::string& written) {
  const Index* const index = ObjectOf(in, oid).index;
  if (index == nullptr) return std::nullopt;
  const std::vector<IndexColumn> keys = index->WrittenColumns();
  if (number < 1 || number > std::ssize(keys) + std::ssize(index->WrittenInclude()))
    return std::nullopt;
  const std::string name = absl::AsciiStrToLower(written);
  const bool is_key = number <= std::ssize(keys);
  const bool ordered = is_key && index->method == IndexMethod::kBtree;
  if (name == "returnable") return !is_key || ordered;
  if (name == "orderable") return ordered;
  if (name == "distance_orderable") return false;
  if (!is_key) return std::nullopt;
  const SortOrder order = keys[static_cast<size_t>(number) - 1].order;
  if (name == "asc" || name == "desc") return ordered && order.descending == (name == "desc");
  if (name == "nulls_first" || name == "nulls_last")
    return ordered && order.nulls_first == (name == "nulls_first");
  if (name == "search_array" || name == "search_nulls") return ordered;
  return std::nullopt;
}

std::optional<std::string> ConstraintDefinitionPretty(const Evaluation& in, int64_t oid,
                                                      bool pretty) {
  const CatalogObject object = ObjectOf(in, oid);
  const bool is_key = (object.index != nullptr && object.index->constraint) ||
                      (object.trigger != nullptr && object.trigger->constraint);
  if (!is_key && object.check == nullptr && object.foreign_key == nullptr) return std::nullopt;
  return ShownConstraint(DisplayFor(*in.session, pretty), object);
}
std::optional<std::string> ConstraintDefinition(const Evaluation& in, int64_t oid) {
  return ConstraintDefinitionPretty(in, oid, /*pretty=*/false);
}

std::optional<std::string> TriggerDefinition(const Evaluation& in, Arguments arguments) {
  const CatalogObject object = ObjectOf(in, arguments[0].integer());
  if (object.trigger == nullptr) return std::nullopt;
  const bool pretty = arguments.size() > 1 && arguments[1].boolean();
  return ShownTrigger(DisplayFor(*in.session, pretty), *object.table, *object.trigger);
}

// The second argument of pg_get_viewdef() and pg_get_ruledef() is `pretty`, or the wrap column of
// the pretty form.
Display DisplayOfCall(const Function& self, const Evaluation& in, Arguments arguments) {
  const bool wraps = self.arguments.back() == kIntegerType;
  Display display =
      DisplayFor(*in.session, wraps || (arguments.size() > 1 && arguments[1].boolean()));
  if (wraps) display.wrap_column = static_cast<int>(arguments[1].integer());
  return display;
}

const Table* ViewOf(const Evaluation& in, int64_t oid) {
  const Table* const view = in.session->catalog().FindTable(TableId(static_cast<uint64_t>(oid)));
  return view != nullptr && view->view ? view : nullptr;
}

absl::StatusOr<Datum> QueryOfView(const Function& self, const Evaluation& in, Arguments arguments) {
  ASSIGN_OR_RETURN(const int64_t oid,
                   self.arguments[0] == kTextType
                       ? ReadRegistered(TypeId::kRegclass, arguments[0].text(), in)
                       : arguments[0].integer());
  const Table* const view = ViewOf(in, oid);
  return view == nullptr ? Datum()
                         : Datum(ShownViewQuery(DisplayOfCall(self, in, arguments), *view));
}

// The only rules are those of views, and they have their view's OID.
std::optional<std::string> RuleDefinition(const Function& self, const Evaluation& in,
                                          Arguments arguments) {
  const Table* const view = ViewOf(in, arguments[0].integer());
  if (view == nullptr) return std::nullopt;
  const Display display = DisplayOfCall(self, in, arguments);
  return absl::StrCat("CREATE RULE \"_RETURN\" AS\n    ON SELECT TO ",
                      display.pretty ? ShownName(*display.catalog, CatalogObject{.table = view})
                                     : NameWithSchema(*view),
                      " DO INSTEAD ", ShownViewQuery(display, *view));
}

absl::StatusOr<Datum> SerialSequence(const Evaluation& in, const std::string& relation,
                                     const std::string& column) {
  ASSIGN_OR_RETURN(const std::vector<std::string> name, SplitIdentifiers(relation));
  ASSIGN_OR_RETURN(const CatalogObject found, RequireRelation(name, *in.session));
  const std::optional<size_t> position = found.table->FindColumn(column);
  if (!position) {
    return SqlError(
        sqlstate::kUndefinedColumn,
        absl::StrCat("column \"", column, "\" of relation \"", name.back(), "\" does not exist"));
  }
  const Table* const sequence =
      in.session->catalog().FindOwnedSequence(found.table->id, found.table->columns[*position].id);
  return sequence == nullptr ? Datum() : Datum(NameWithSchema(*sequence));
}

// The system views already hold expressions as text.
std::string ExpressionText(const std::string& expression) { return expression; }

std::string ExpressionTextPretty(const Evaluation& in, const std::string& expression,
                                 int64_t relation, bool pretty) {
  const Table* const table = pretty ? ObjectOf(in, relation).table : nullptr;
  return table == nullptr ? expression
                          : PrettyExpression(DisplayFor(*in.session), *table, expression);
}

// --- Kinds of objects that do not exist ---

Datum Unknown(Arguments) { return Datum(); }

// --- Comments ---

Datum CommentOf(const Evaluation& in, ObjectClass kind, int64_t oid, int64_t column = 0) {
  const ObjectAddress address{kind, static_cast<uint32_t>(oid), static_cast<uint32_t>(column)};
  const std::string* const text = FindComment(in.session->catalog(), address, in.session->user());
  return text != nullptr ? Datum(*text) : Datum();
}

Datum ColumnComment(const Evaluation& in, int64_t table, int64_t column) {
  return CommentOf(in, ObjectClass::kRelation, table, column);
}

template <bool kShared>
Datum ObjectComment(const Evaluation& in, int64_t oid, const std::string& catalog) {
  const Table* const listing = in.session->catalog().FindTable("pg_catalog", catalog);
  if (listing == nullptr) return Datum();
  const auto kind = static_cast<ObjectClass>(OidOf(*listing));
  return IsShared(kind) == kShared ? CommentOf(in, kind, oid) : Datum();
}

Datum AnyObjectComment(const Evaluation& in, int64_t oid) {
  const Object* const object = in.session->catalog().Find(ObjectId(static_cast<uint64_t>(oid)));
  if (object != nullptr)
    return IsShared(ListingOf(*object)) ? Datum() : CommentOf(in, ListingOf(*object), oid);
  for (const auto kind :
       {ObjectClass::kRelation, ObjectClass::kConstraint, ObjectClass::kTrigger}) {
    Datum comment = CommentOf(in, kind, oid);
    if (!comment.is_null()) return comment;
  }
  // Only a search of all tables finds a policy.
  const bool is_other =
      FindObject(in.session->catalog(), static_cast<uint32_t>(oid)).table != nullptr;
  return is_other ? Datum() : CommentOf(in, ObjectClass::kPolicy, oid);
}

// --- Names ---

absl::StatusOr<std::optional<int64_t>> ToRegistered(const Function& self, const Evaluation& in,
                                                    const std::string& name) {
  const absl::StatusOr<int64_t> oid = ReadRegistered(self.result.id, name, in);
  if (!oid.ok()) return std::nullopt;
  return *oid;
}

constexpr FunctionEntry kCatalogFunctions[] = {
    {"format_type(oid, int4) text", WrapPrinter<FormatType>, kStable | kTakesNulls},
    {"to_regclass(text) regclass", Wrap<ToRegistered>, kStable},
    {"to_regtype(text) regtype", Wrap<ToRegistered>, kStable},
    {"to_regproc(text) regproc", Wrap<ToRegistered>, kStable},
    {"to_regprocedure(text) regprocedure", Wrap<ToRegistered>, kStable},
    {"to_regnamespace(text) regnamespace", Wrap<ToRegistered>, kStable},
    {"to_regrole(text) regrole", Wrap<ToRegistered>, kStable | kReadsRoles, runtime::Level::k2},
    {"to_regcollation(text) regcollation", Wrap<ToRegistered>, kStable, runtime::Level::k3},
    {"to_regoper(text) regoper", Wrap<ToRegistered>, kStable, runtime::Level::k3},
    {"to_regoperator(text) regoperator", Wrap<ToRegistered>, kStable, runtime::Level::k3},
    {"pg_get_userbyid(oid) name", Wrap<UserOfId>, kStable | kReadsRoles},
    {"acldefault(char, oid) text[]", Wrap<DefaultPrivileges>, kStable | kReadsRoles},
    {"aclexplode(text[]) setof grantor oid, grantee oid, privilege_type text, is_grantable bool",
     Wrap<ExplodeAcl>, kStable | kReadsRoles, runtime::Level::k2},
    {"pg_encoding_to_char(int4) name", Wrap<EncodingName>, kStable},
    {"pg_char_to_encoding(name) int4", Wrap<EncodingOfName>, kStable},

    {"pg_table_is_visible(oid) bool", Wrap<TableIsVisible>, kStable},
    {"pg_type_is_visible(oid) bool", Wrap<TypeIsVisible>, kStable},
    {"pg_my_temp_schema() oid", Wrap<OwnTemporarySchema>, kStable},
    {"pg_is_other_temp_schema(oid) bool", Wrap<IsOtherTemporarySchema>, kStable},
    {"pg_operator_is_visible(oid) bool", Wrap<OperatorIsVisible>, kStable},
    {"pg_opclass_is_visible(oid) bool", Wrap<IsVisible>, kStable},
    {"pg_opfamily_is_visible(oid) bool", Wrap<IsVisible>, kStable},
    {"pg_collation_is_visible(oid) bool", Wrap<CollationIsVisible>, kStable},
    {"pg_collation_for(text) text", WrapPrinter<CollationFor>, kStable | kTakesNulls,
     runtime::Level::k2},
    {"pg_collation_actual_version(oid) text", Wrap<ActualCollationVersion>, kStable,
     runtime::Level::k2},
    {"pg_conversion_is_visible(oid) bool", Wrap<IsVisible>, kStable},
    {"pg_statistics_obj_is_visible(oid) bool", Wrap<IsVisible>, kStable},
    {"pg_ts_config_is_visible(oid) bool", Wrap<SearchObjectIsVisible>, kStable},
    {"pg_ts_dict_is_visible(oid) bool", Wrap<SearchObjectIsVisible>, kStable},
    {"pg_ts_parser_is_visible(oid) bool", Wrap<IsVisible>, kStable},
    {"pg_ts_template_is_visible(oid) bool", Wrap<IsVisible>, kStable},

    {"pg_get_expr(text, oid) text", Wrap<ExpressionText>, kStable},
    {"pg_get_expr(text, oid, bool) text", WrapPrinter<ExpressionTextPretty>, kStable},
    {"pg_get_indexdef(oid) text", WrapPrinter<IndexDefinition>, kStable},
    {"pg_get_indexdef(oid, int4, bool) text", WrapPrinter<IndexColumnDefinition>, kStable},
    {"pg_index_column_has_property(regclass, int4, text) bool", Wrap<IndexColumnProperty>, kStable,
     runtime::Level::k2},
    {"pg_get_constraintdef(oid) text", WrapPrinter<ConstraintDefinition>, kStable},
    {"pg_get_constraintdef(oid, bool) text", WrapPrinter<ConstraintDefinitionPretty>, kStable},
    {"pg_get_serial_sequence(text, text) text", WrapPrinter<SerialSequence>, kStable},
    {"pg_get_viewdef(oid) text", WrapPrinter<QueryOfView>, kStable},
    {"pg_get_viewdef(oid, bool) text", WrapPrinter<QueryOfView>, kStable},
    {"pg_get_viewdef(oid, int4) text", WrapPrinter<QueryOfView>, kStable},
    {"pg_get_viewdef(text) text", WrapPrinter<QueryOfView>, kStable},
    {"pg_get_viewdef(text, bool) text", WrapPrinter<QueryOfView>, kStable},
    {"pg_get_ruledef(oid) text", WrapPrinter<RuleDefinition>, kStable},
    {"pg_get_ruledef(oid, bool) text", WrapPrinter<RuleDefinition>, kStable},
    {"pg_get_triggerdef(oid) text", WrapPrinter<TriggerDefinition>, kStable},
    {"pg_get_triggerdef(oid, bool) text", WrapPrinter<TriggerDefinition>, kStable},
    {"pg_get_statisticsobjdef_columns(oid) text", Wrap<Unknown>, kStable},
    {"obj_description(oid) text", Wrap<AnyObjectComment>, kStable | kReadsRoles},
    {"obj_description(oid, name) text", Wrap<ObjectComment<false>>, kStable | kReadsRoles},
    {"shobj_description(oid, name) text", Wrap<ObjectComment<true>>, kStable | kReadsRoles},
    {"col_description(oid, int4) text", Wrap<ColumnComment>, kStable | kReadsRoles},

    {"pg_tablespace_location(oid) text", Wrap<Unknown>, kStable},
};

}  // namespace

FunctionEntries CatalogFunctions() { return kCatalogFunctions; }

}  // namespace sql
