#include "sql/engine/define/tables/index_methods.h"

#include <algorithm>
#include <cmath>
#include <vector>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "runtime/base/status_macros.h"
#include "sql/engine/catalog/builtins/extensions.h"
#include "sql/engine/define/errors.h"
#include "sql/engine/define/placements/placements.h"
#include "sql/engine/define/tables/indexes.h"
#include "sql/engine/define/tables/storage_hints.h"
#include "sql/engine/expression/function.h"
#include "sql/engine/expression/vectors/vector_index.h"
#include "sql/engine/rows/index_classes.h"
#include "sql/engine/types/extension_registrar.h"
#include "sql/engine/types/text/collation.h"

namespace sql::define {
namespace {

absl::Status NotForMethod(const Index& index, absl::string_view feature) {
  return Error(sqlstate::kFeatureNotSupported, "access method \"",
               AccessMethodOf(index.method).name, "\" does not support ", feature);
}

absl::Status NoSuchClass(const Index& index, const std::string& name) {
  return Error(sqlstate::kUndefinedObject, "operator class ", Quoted(name),
               " does not exist for access method \"", AccessMethodOf(index.method).name, "\"");
}

// citext is coercible to text, so it may name the classes of text that do not decide its order.
bool ClassAccepts(const IndexClass& found, const Type& type) {
  return found.Accepts(type) || (found.terms == kTrigramTerms && IgnoresCase(ClassTypeOf(type).id));
}

// The limits are pgvector's, so that PostgreSQL can load a dump.
absl::Status CheckVectorColumn(const Index& index, const Type& type) {
  const int most = type.id == TypeId::kBit
                       ? 64'000
                       : FindRecordOfExtension<PointSource>(type.id)->dimensions_max;
  if (most == 0) return NotSupported(absl::StrCat("an hnsw index on ", ShortTypeName(type.id)));
  if (type.modifier < 0)
    return Error(sqlstate::kInvalidParameter, "column does not have dimensions");
  if (type.modifier <= most) return absl::OkStatus();
  return Error(sqlstate::kLimitExceeded, "column cannot have more than ", most, " dimensions for ",
               AccessMethodOf(index.method).name, " index");
}

absl::StatusOr<const IndexClass*> ClassOfColumn(const Catalog& catalog, const Index& index,
                                                const std::string& name, const Type& type) {
  if (index.method == IndexMethod::kBtree && !IsSpatial(type.id))
    RETURN_IF_ERROR(CheckKeyType(type));
  const IndexClass* const found = FindIndexClass(index.method, name, type);
  if (found == nullptr || SchemaOfMember(catalog, found->extension).empty()) {
    if (!name.empty()) return NoSuchClass(index, name);
    return SqlError(
        {.sqlstate = sqlstate::kUndefinedObject,
         .message =
             absl::StrCat("data type ", TypeName(Type{type.id, type.array, -1, type.definition}),
                          " has no default operator class for access method \"",
                          AccessMethodOf(index.method).name, "\""),
         .hint = "You must specify an operator class for the index or define a default operator "
                 "class for the data type."});
  }
  if (!ClassAccepts(*found, type)) {
    return Error(sqlstate::kDatatypeMismatch, "operator class ", Quoted(name),
                 " does not accept data type ", TypeName(PlainTypeOf(type)));
  }
  if (name.ends_with("_pattern_ops") && type.collation && !type.collation->spec().deterministic) {
    return Error(sqlstate::kFeatureNotSupported,
                 "nondeterministic collations are not supported for operator class ", Quoted(name));
  }
  if (type.array || type.id == TypeId::kRecord) RETURN_IF_ERROR(CheckKeyType(type));
  if (index.of_vectors()) RETURN_IF_ERROR(CheckVectorColumn(index, BaseTypeOf(type)));
  return found;
}

// An exclusion constraint finds equal paths by their order, so it needs no terms for them.
bool NeedsInvertedIndex(const IndexClass& chosen, const std::string& exclusion_operator) {
  return chosen.entries == IndexClass::Entries::kByTerms &&
         (chosen.terms != kValueTerms || exclusion_operator != "=");
}

// An exclusion operator must be commutative, and one that the class can search for.
absl::Status CheckExclusionOperator(const Catalog& catalog, const IndexClass& chosen,
                                    const std::string& name, const Type& type) {
  ParameterTypes none;
  const ExpressionPtr operand = MakeColumnRef(type, 0, {});
  RETURN_IF_ERROR(Resolver(&none, &catalog).MakeOperator(name, {operand, operand}, -1).status());
  if (NeedsInvertedIndex(chosen, name))
    return NotSupported(
        absl::StrCat("an exclusion constraint with the operator class ", chosen.name));
  const bool is_range = !type.array && HasBounds(type.id);
  const bool searchable =
      name == (IsSpatial(type.id) && !IsComparable(type) ? "~=" : "=") ||
      (name == "<>" && !is_range && !IsSpatial(type.id) &&
       (chosen.method == IndexMethod::kGist || chosen.entries == IndexClass::Entries::kByExtent)) ||
      ((name == "&&" || name == "-|-") && chosen.entries == IndexClass::Entries::kByExtent);
  if (searchable) return absl::OkStatus();
  const std::string operands = TypeName(ClassTypeOf(type));
  const bool commutes = name == "=" || name == "<>" || name == "&&" || name == "-|-";
  return SqlError(
      {.sqlstate = sqlstate::kWrongObjectType,
       .message = absl::StrCat(
           "operator ", name, "(", operands, ",", operands, ") is not ",
           commutes ? "a member of operator family " + Quoted(chosen.name) : "commutative"),
       .detail = commutes ? "The exclusion operator must be related to the index operator class "
                            "for the constraint."
                          : "Only commutative operators can be used in exclusion constraints."});
}

// The search for conflicts is narrowed by the leading columns with =, and then by one extent.
void OrderForExclusion(Index* index) {
  index->columns = index->WrittenColumns();
  for (size_t place = 0; IndexColumn & key : index->columns) key.place = place++;
  std::ranges::sort(index->columns, {}, [](const IndexColumn& key) {
    return std::pair(key.exclusion_operator == "=" ? 0 : key.by_extent ? 1 : 2, key.place);
  });
}

}  // namespace

absl::StatusOr<IndexMethod> RequireMethod(const Editor& editor, const std::string& name) {
  for (const AccessMethod& known : AccessMethods()) {
    if (known.name != name) continue;
    if (!SchemaOfMember(editor.catalog(), known.extension).empty()) return known.method;
    return Error(sqlstate::kUndefinedObject, "access method ", Quoted(name), " does not exist");
  }
  return NotSupported("the index method " + name);
}

absl::Status SetIndexParameters(const std::vector<syntax::StorageParameter>& written,
                                Index* index) {
  RETURN_IF_ERROR(CheckIndexHints(written, index->method));
  if (!index->of_vectors()) return absl::OkStatus();
  for (const syntax::StorageParameter& parameter : written) {
    double value = 0;
    if (parameter.name == kPlacementParameter || !absl::SimpleAtod(parameter.value, &value))
      continue;
    ResetIndexParameter(parameter.name, index);
    index->parameters.emplace_back(parameter.name, static_cast<uint32_t>(std::rint(value)));
  }
  return absl::OkStatus();
}

void ResetIndexParameter(const std::string& name, Index* index) {
  std::erase_if(index->parameters, [&name](const auto& each) { return each.first == name; });
}

absl::Status CheckMethodAllows(const Index& index) {
  const AccessMethod& method = AccessMethodOf(index.method);
  if (index.unique && index.method != IndexMethod::kBtree)
    return NotForMethod(index, "unique indexes");
  if (!index.WrittenInclude().empty() && !method.takes_include)
    return NotForMethod(index, "included columns");
  if (index.WrittenColumns().size() > 1 && !method.takes_several_columns)
    return NotForMethod(index, "multicolumn indexes");
  if (index.excludes() && !method.can_exclude) return NotForMethod(index, "exclusion constraints");
  return absl::OkStatus();
}

absl::StatusOr<IndexColumn> DefineIndexColumn(const Editor& editor, const Index& index,
                                              const syntax::ColumnOrder& written, size_t column) {
  if (index.method != IndexMethod::kBtree) {
    if (written.descending) return NotForMethod(index, "ASC/DESC options");
    if (written.nulls_first.has_value()) return NotForMethod(index, "NULLS FIRST/LAST options");
  }
  IndexColumn key{.column = column,
                  .order = {written.descending, written.nulls_first.value_or(written.descending)},
                  .exclusion_operator = written.exclusion_operator};
  const syntax::Name& name = written.operator_class;
  if (name.empty()) return key;
  key.operator_class = name.back();
  const IndexClass* const named = FindIndexClass(index.method, name.back(), kUnknownType);
  const std::string schema = name.size() > 1 ? name[name.size() - 2] : "";
  const bool visible =
      named != nullptr &&
      (named->extension.empty() ? schema.empty() || schema == "pg_catalog"
                                : HasExtensionIn(editor.catalog(), named->extension, schema));
  if (!visible) return NoSuchClass(index, absl::StrJoin(name, "."));
  for (const syntax::StorageParameter& option : written.class_options) {
    RETURN_IF_ERROR(CheckClassHint(index.method, option));
    absl::StrAppend(&key.class_options, key.class_options.empty() ? "" : ", ", option.name, "='",
                    option.value, "'");
  }
  return key;
}

absl::Status ChooseClasses(const Editor& editor, const Table& table, Index* index) {
  for (const IndexColumn& key : index->WrittenColumns()) {
    RETURN_IF_ERROR(
        ClassOfColumn(editor.catalog(), *index, key.operator_class, table.columns[key.column].type)
            .status());
  }
  index->inverted = false;
  for (IndexColumn& key : index->columns) {
    const Type& type = table.columns[key.column].type;
    ASSIGN_OR_RETURN(const IndexClass* const chosen,
                     ClassOfColumn(editor.catalog(), *index, key.operator_class, type));
    const std::string& operation = key.exclusion_operator;
    if (!operation.empty())
      RETURN_IF_ERROR(CheckExclusionOperator(editor.catalog(), *chosen, operation, type));
    key.extension = std::string(chosen->extension);
    key.by_extent =
        chosen->entries == IndexClass::Entries::kByExtent && operation != "=" && operation != "<>";
    index->inverted |= NeedsInvertedIndex(*chosen, operation);
  }
  if (index->inverted && std::ranges::any_of(index->columns, &IndexColumn::by_extent))
    return NotSupported("a GiST index on both a range or shape and a text search, path or array");
  if (index->excludes()) OrderForExclusion(index);
  return absl::OkStatus();
}

}  // namespace sql::define
