// has_table_privilege() and its family: f([role,] object, [column,] privileges).
//
// An unknown name is an error, and an unknown oid gives null.
#include <algorithm>
#include <cstdint>
#include <deque>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "runtime/base/status_macros.h"
#include "sql/engine/catalog/objects/routine.h"
#include "sql/engine/catalog/rights/rights.h"
#include "sql/engine/expression/function_library.h"
#include "sql/engine/expression/functions/objects/function_rights.h"
#include "sql/engine/expression/functions/objects/object_lookup.h"
#include "sql/engine/expression/functions/objects/object_text.h"
#include "sql/engine/expression/functions/texts/identifier.h"
#include "sql/engine/expression/registered.h"
#include "sql/engine/expression/registry.h"
#include "sql/engine/expression/wrap.h"
#include "sql/engine/types/error.h"
#include "sql/engine/types/type_definition.h"

namespace sql {
namespace {

enum class Inquired : uint8_t {
  kTable,
  kAnyColumn,
  kColumn,
  kSequence,
  kSchema,
  kDatabase,
  kFunction,
  kType,
  kRole,
  kLanguage,
  kParameter,
  kTablespace,
  kServer,
  kWrapper,
};

struct PrivilegeInquiry {
  absl::string_view function;
  Inquired object;
  AclKind kind;
  runtime::Level since = runtime::kOldestLevel;
};
constexpr PrivilegeInquiry kInquiries[] = {
    {"has_table_privilege", Inquired::kTable, AclKind::kTable},
    {"has_any_column_privilege", Inquired::kAnyColumn, AclKind::kColumn},
    {"has_column_privilege", Inquired::kColumn, AclKind::kColumn},
    {"has_sequence_privilege", Inquired::kSequence, AclKind::kSequence},
    {"has_schema_privilege", Inquired::kSchema, AclKind::kSchema},
    {"has_database_privilege", Inquired::kDatabase, AclKind::kDatabase},
    {"has_function_privilege", Inquired::kFunction, AclKind::kFunction},
    {"has_type_privilege", Inquired::kType, AclKind::kType},
    {"pg_has_role", Inquired::kRole, AclKind::kType},
    {"has_language_privilege", Inquired::kLanguage, AclKind::kLanguage, runtime::Level::k2},
    {"has_parameter_privilege", Inquired::kParameter, AclKind::kParameter, runtime::Level::k2},
    // The kinds of these only say which privileges may be asked for.
    {"has_tablespace_privilege", Inquired::kTablespace, AclKind::kSchema, runtime::Level::k4},
    {"has_server_privilege", Inquired::kServer, AclKind::kType, runtime::Level::k4},
    {"has_foreign_data_wrapper_privilege", Inquired::kWrapper, AclKind::kType, runtime::Level::k4},
};

// The answer is yes if the role has any one of these.
struct Asked {
  PrivilegeSet privileges = 0;
  PrivilegeSet options = 0;
};
// For pg_has_role(), this bit stands for MEMBER.
constexpr PrivilegeSet kMembership = privilege::kCreate;

// An argument that gives an object by its name or by its number.
struct NameOrNumber {
  const std::string* name = nullptr;
  uint32_t number = 0;
};

// Returns 0 for PUBLIC and for an unknown oid.
absl::StatusOr<ObjectId> RoleGiven(const NameOrNumber& role, const SessionFacts& session) {
  const Catalog& catalog = session.catalog();
  if (role.name == nullptr) return RoleWithOid(catalog, role.number, session.user());
  if (*role.name == "public") return ObjectId();
  RETURN_IF_ERROR(RequireRole(*role.name, session));
  const Role* const stored = catalog.FindRole(*role.name);
  return stored != nullptr ? stored->id : kBuiltInOwner;
}

// Returns null for an unknown number.
absl::StatusOr<const Column*> ColumnGiven(const Table& table, const NameOrNumber& column) {
  const std::optional<size_t> position = column.name != nullptr
                                             ? table.FindColumn(*column.name)
                                             : table.FindColumn(ColumnId(column.number));
  if (position) return &table.columns[*position];
  if (column.name == nullptr) return nullptr;
  return SqlError(sqlstate::kUndefinedColumn,
                  absl::StrCat("column \"", *column.name, "\" of relation \"", table.name,
                               "\" does not exist"));
}

absl::StatusOr<CatalogObject> RelationGiven(const NameOrNumber& relation,
                                            const SessionFacts& session) {
  if (relation.name == nullptr) return FindObject(session.catalog(), relation.number);
  ASSIGN_OR_RETURN(const std::vector<std::string> name, SplitIdentifiers(*relation.name));
  return RequireRelation(name, session);
}

// The things whose ACLs count for a question. It is empty for an unknown oid.
using Securables = std::vector<Securable>;

absl::StatusOr<Securables> OfRelationGiven(Inquired kind, const NameOrNumber& relation,
                                           const NameOrNumber& column,
                                           const SessionFacts& session) {
  ASSIGN_OR_RETURN(const CatalogObject found, RelationGiven(relation, session));
  if (!IsInPgClass(found)) return Securables();
  const Table& table = *found.table;
  if (kind == Inquired::kSequence && !table.sequence) {
    const std::string& name = found.index != nullptr ? found.index->name : table.name;
    return SqlError(sqlstate::kWrongObjectType, absl::StrCat("\"", name, "\" is not a sequence"));
  }
  Securables all = {SecurableOf(session.catalog(), table)};
  if (kind == Inquired::kColumn) {
    ASSIGN_OR_RETURN(const Column* const one, ColumnGiven(table, column));
    if (one == nullptr) return Securables();
    all.push_back(SecurableOf(session.catalog(), table, *one));
  } else if (kind == Inquired::kAnyColumn) {
    for (const Column& each : table.columns)
      all.push_back(SecurableOf(session.catalog(), table, each));
  }
  return all;
}

absl::StatusOr<Securables> OfLanguageGiven(const NameOrNumber& language, const Catalog& catalog) {
  constexpr std::pair<uint32_t, std::string_view> kLanguages[] = {
      {12, "internal"}, {13, "c"}, {14, "sql"}, {13'500, "plpgsql"}};
  for (const auto& [oid, name] : kLanguages) {
    if (language.name != nullptr ? *language.name == name : language.number == oid) {
      return Securables{BuiltInSecurable(catalog, AclKind::kLanguage, name)};
    }
  }
  if (language.name == nullptr) return Securables();
  return SqlError(sqlstate::kUndefinedObject,
                  absl::StrCat("language \"", *language.name, "\" does not exist"));
}

absl::StatusOr<Securables> OfObjectGiven(Inquired kind, NameOrNumber object, const Evaluation& in) {
  const Catalog& catalog = in.session->catalog();
  if (kind == Inquired::kLanguage) return OfLanguageGiven(object, catalog);
  if (kind == Inquired::kParameter)
    return Securables{BuiltInSecurable(catalog, AclKind::kParameter, *object.name)};
  if (object.name != nullptr && kind == Inquired::kSchema) {
    RETURN_IF_ERROR(RequireSchema(*object.name, catalog));
    object.number = OidOf(*catalog.FindSchema(*object.name));
  } else if (object.name != nullptr && kind == Inquired::kDatabase) {
    RETURN_IF_ERROR(RequireDatabase(*object.name, *in.session));
    const bool own = *object.name == in.session->database();
    object.number = OidOf(own ? *catalog.FindDatabase(catalog.scope().database)
                              : *catalog.FindDatabase(*object.name));
  } else if (object.name != nullptr) {
    ASSIGN_OR_RETURN(
        const int64_t oid,
        ReadRegistered(kind == Inquired::kType ? TypeId::kRegtype : TypeId::kRegprocedure,
                       *object.name, in));
    object.number = static_cast<uint32_t>(oid);
  }
  const Object* found = catalog.Find(ObjectId(object.number));
  if (kind == Inquired::kType) {
    if (NameOfTypeWithoutValues(catalog, object.number))
      return Securables{BuiltInSecurable(catalog, AclKind::kType, "")};
    const std::optional<Type> type =
        object.number != 0 ? TypeOfOid(catalog, object.number) : std::nullopt;
    if (!type) return Securables();
    found = type->definition ? catalog.Find(ObjectId(type->definition->oid)) : nullptr;
    if (found == nullptr || !found->is_type())
      return Securables{BuiltInSecurable(catalog, AclKind::kType, "")};
    return Securables{SecurableOf(catalog, *found)};
  }
  if (const Function* const function = LibraryOf(&catalog).Find(object.number);
      function != nullptr && kind == Inquired::kFunction) {
    return Securables{SecurableOf(catalog, *function)};
  }
  const Object::Kind wanted = kind == Inquired::kSchema     ? Object::Kind::kSchema
                              : kind == Inquired::kDatabase ? Object::Kind::kDatabase
                                                            : Object::Kind::kRoutine;
  return found != nullptr && found->kind == wanted ? Securables{SecurableOf(catalog, *found)}
                                                   : Securables();
}

absl::StatusOr<Asked> ReadPrivilegeList(const PrivilegeInquiry& inquiry, absl::string_view list) {
  const bool of_role = inquiry.object == Inquired::kRole;
  Asked asked;
  for (absl::string_view written : absl::StrSplit(list, ',')) {
    written = absl::StripAsciiWhitespace(written);
    const std::string lower = absl::AsciiStrToLower(written);
    absl::string_view plain = lower;
    const bool option = absl::ConsumeSuffix(&plain, " with grant option") ||
                        (of_role && absl::ConsumeSuffix(&plain, " with admin option"));
    const PrivilegeSet one = of_role && plain == "member"
                                 ? kMembership
                                 : FindPrivilege(std::string(plain)) & AllPrivileges(inquiry.kind);
    if (one == 0 && (plain != "rule" || inquiry.object != Inquired::kTable)) {
      return SqlError(sqlstate::kInvalidParameter,
                      absl::StrCat("unrecognized privilege type: \"", written, "\""));
    }
    (option ? asked.options : asked.privileges) |= one;
  }
  return asked;
}

// The only such object is the tablespace pg_default, on which nothing is granted.
absl::StatusOr<Datum> HasPrivilegeWithoutGrants(Inquired kind, NameOrNumber object,
                                                const Rights& rights) {
  if (object.name == nullptr) {
    constexpr uint32_t kOidOfPgDefault = 1663;
    const bool exists = kind == Inquired::kTablespace && object.number == kOidOfPgDefault;
    return exists || rights.is_superuser() ? Datum(rights.is_superuser()) : Datum();
  }
  if (kind == Inquired::kTablespace && *object.name == "pg_default")
    return Datum(rights.is_superuser());
  const char* const noun = kind == Inquired::kTablespace ? "tablespace"
                           : kind == Inquired::kServer   ? "server"
                                                         : "foreign-data wrapper";
  return SqlError(sqlstate::kUndefinedObject,
                  absl::StrCat(noun, " \"", *object.name, "\" does not exist"));
}

absl::StatusOr<Datum> HasPrivilege(const PrivilegeInquiry& inquiry, const Function& self,
                                   const Evaluation& in, Arguments arguments) {
  const auto given = [&](size_t i) -> NameOrNumber {
    if (IsText(self.arguments[i].id)) return {.name = &arguments[i].text()};
    return {.number = static_cast<uint32_t>(arguments[i].integer())};
  };
  const SessionFacts& session = *in.session;
  const Inquired kind = inquiry.object;
  const size_t object = arguments.size() - (kind == Inquired::kColumn ? 3 : 2);
  ASSIGN_OR_RETURN(const ObjectId role,
                   RoleGiven(object > 0 ? given(0) : NameOrNumber{&session.user()}, session));
  const Rights rights(session.catalog(), role);
  if (kind >= Inquired::kTablespace) {
    RETURN_IF_ERROR(ReadPrivilegeList(inquiry, arguments[arguments.size() - 1].text()).status());
    return HasPrivilegeWithoutGrants(kind, given(object), rights);
  }
  Securables securables;
  ObjectId other;
  if (kind == Inquired::kRole) {
    ASSIGN_OR_RETURN(other, RoleGiven(given(object), session));
  } else {
    ASSIGN_OR_RETURN(securables,
                     kind <= Inquired::kSequence
                         ? OfRelationGiven(kind, given(object), given(object + 1), session)
                         : OfObjectGiven(kind, given(object), in));
  }
  ASSIGN_OR_RETURN(const Asked asked,
                   ReadPrivilegeList(inquiry, arguments[arguments.size() - 1].text()));
  if (kind == Inquired::kRole) {
    return Datum((asked.options != 0 && rights.IsAdminOf(other)) ||
                 ((asked.privileges & kMembership) && rights.IsMemberOf(other)) ||
                 ((asked.privileges & privilege::kUsage) && rights.HasRightsOf(other)));
  }
  if (securables.empty()) return Datum();
  if (asked.privileges == 0 && asked.options == 0) return Datum(false);  // Nobody has RULE.
  return Datum(rights.is_superuser() || std::ranges::any_of(securables, [&](const Securable& one) {
                 return (rights.On(one) & asked.privileges) ||
                        (rights.OptionsOn(one) & asked.options);
               }));
}

absl::StatusOr<Datum> RowSecurityIsActive(const Function& self, const Evaluation& in,
                                          Arguments arguments) {
  const NameOrNumber table =
      IsText(self.arguments[0].id)
          ? NameOrNumber{&arguments[0].text()}
          : NameOrNumber{.number = static_cast<uint32_t>(arguments[0].integer())};
  ASSIGN_OR_RETURN(const CatalogObject found, RelationGiven(table, *in.session));
  return Datum(found.table != nullptr &&
               Rights(in.session->catalog()).IsSubjectToPolicies(*found.table));
}

template <size_t kInquiry>
absl::StatusOr<Datum> Inquire(const Function& self, const Evaluation& in, Arguments arguments) {
  return HasPrivilege(kInquiries[kInquiry], self, in, arguments);
}

// Has an entry for each way to name the role and the object.
class PrivilegeTable {
 public:
  template <size_t... kInquiry>
  explicit PrivilegeTable(std::index_sequence<kInquiry...>) {
    (Add(kInquiries[kInquiry], Wrap<Inquire<kInquiry>>), ...);
    for (const char* const signature :
         {"row_security_active(text) bool", "row_security_active(oid) bool"}) {
      entries_.push_back({signature, Wrap<RowSecurityIsActive>, kStable, runtime::Level::k2});
    }
  }

  FunctionEntries entries() const { return entries_; }

 private:
  void Add(const PrivilegeInquiry& inquiry, PlainBody body) {
    std::vector<absl::string_view> objects = {"text", "oid"};
    if (inquiry.object == Inquired::kRole) objects = {"name", "oid"};
    if (inquiry.object == Inquired::kParameter) objects = {"text"};
    if (inquiry.object == Inquired::kColumn) {
      objects = {"text, text", "text, int2", "oid, text", "oid, int2"};
    }
    for (const char* const role : {"", "name, ", "oid, "}) {
      for (const absl::string_view object : objects) {
        signatures_.push_back(absl::StrCat(inquiry.function, "(", role, object, ", text) bool"));
        entries_.push_back(
            {signatures_.back().c_str(), body, kStable | kReadsRoles, inquiry.since});
      }
    }
  }

  std::deque<std::string> signatures_;
  std::vector<FunctionEntry> entries_;
};

}  // namespace

Securable SecurableOf(const Catalog& catalog, const Function& function) {
  if (function.routine != nullptr) {
    const Object* const present = catalog.Find(function.routine->id);
    return SecurableOf(catalog, present != nullptr ? *present : *function.routine);
  }
  std::string identity = absl::StrCat("@", function.schema);
  for (const Type& type : function.arguments) absl::StrAppend(&identity, " ", OidOf(type));
  return BuiltInSecurable(catalog, AclKind::kFunction, function.name, identity,
                          IsOpenToPublic(function));
}

FunctionEntries PrivilegeFunctions() {
  static const PrivilegeTable table{std::make_index_sequence<std::size(kInquiries)>()};
  return table.entries();
}

}  // namespace sql
