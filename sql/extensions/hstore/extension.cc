#include "sql/extensions/hstore/extension.h"

#include <utility>
#include <vector>

#include "runtime/base/status_macros.h"
#include "sql/engine/catalog/builtins/extensions.h"
#include "sql/engine/expression/casts/casts.h"
#include "sql/engine/expression/functions/containers/records.h"
#include "sql/engine/expression/resolver/subscripts.h"
#include "sql/engine/rows/index_classes.h"
#include "sql/engine/types/binary_format.h"
#include "sql/engine/types/error.h"
#include "sql/engine/types/type_record.h"
#include "sql/extensions/hstore/hstore.h"
#include "sql/extensions/hstore/hstore_functions.h"

namespace sql {
namespace {

constexpr TypeRecord kHstoreTypeRecords[] = {
    {.id = TypeId::kHstore,
     .listing = {"hstore", 14'902, 14'903, 0, -1, 'i'},
     .extension = "hstore",
     .text = {ParseWith<ParseHstore>,
              [](auto&, auto& value, auto&, auto* out) {
                AppendHstoreText(Jsonb(value.text()), out);
              }},
     .binary = {
         [](auto&, auto* in) { return HstoreFromBinary(in->ReadRest()); },
         [](auto&, auto& value, auto* out) { AppendHstoreBinary(Jsonb(value.text()), out); }},
     .order = {[](auto&, auto& a, auto& b) { return Compare(kJsonbType, a, b); },
               [](auto&, auto& value) { return Hash(kJsonbType, value); }, KeyForm::kNested}},
};

absl::StatusOr<ExpressionPtr> HstoreKeyOf(Resolver* resolver,
                                          const std::vector<BoundSubscript>& subscripts,
                                          int position) {
  if (subscripts.size() > 1 || HasSlice(subscripts))
    return SqlError(sqlstate::kFeatureNotSupported, "hstore allows only one subscript", position);
  return resolver->Cast(subscripts[0].upper, kTextType, CastContext::kAssignment, position);
}

absl::StatusOr<ExpressionPtr> BindValueInHstore(Resolver* resolver, ExpressionPtr hstore,
                                                const std::vector<BoundSubscript>& subscripts,
                                                int position) {
  ASSIGN_OR_RETURN(const ExpressionPtr key, HstoreKeyOf(resolver, subscripts, position));
  return resolver->MakeOperator("->", {std::move(hstore), key}, position);
}

absl::StatusOr<ExpressionPtr> BindHstoreWithValue(Resolver* resolver, ExpressionPtr hstore,
                                                  const std::vector<BoundSubscript>& subscripts,
                                                  ExpressionPtr value, int position) {
  ASSIGN_OR_RETURN(const ExpressionPtr key, HstoreKeyOf(resolver, subscripts, position));
  ASSIGN_OR_RETURN(value,
                   resolver->Cast(std::move(value), kTextType, CastContext::kAssignment, position));
  const Type type = BaseTypeOf(hstore->type);
  return InternalCall<AssignInHstore, false>("assign", type, {std::move(hstore), key, value});
}

}  // namespace

void RegisterHstore(ExtensionRegistrar* to) {
  to->Add(Extension{.name = "hstore", .version = "1.8", .comment = "sets of keys with values"});
  to->Add(kHstoreTypeRecords);
  to->Add(FunctionTable{
      .subject = "Extension hstore", .entries = HstoreFunctions(), .extension = "hstore"});
  to->Add(HstoreCasts());
  to->Add(SubscriptRules{TypeId::kHstore, BindValueInHstore, BindHstoreWithValue});
  const Type type{TypeId::kHstore};
  const unsigned terms = kScalarTerms | kKeyTerms;
  using enum IndexMethod;
  using enum IndexClass::Entries;
  to->Add(IndexClass{"gin_hstore_ops", kGin, type, true, "hstore", kByTerms, terms, 10'009});
  to->Add(IndexClass{"gist_hstore_ops", kGist, type, true, "hstore", kByTerms, terms, 10'015});
  to->Add(
      IndexClass{"btree_hstore_ops", kBtree, type, true, "hstore", kByValue, kValueTerms, 10'253});
  to->Add(
      IndexClass{"hash_hstore_ops", kHash, type, true, "hstore", kByValue, kValueTerms, 10'254});
}

}  // namespace sql
