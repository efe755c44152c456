// The bodies of users' operators and casts.
#include <cstdint>
#include <vector>

#include "sql/engine/catalog/catalog.pb.h"
#include "sql/engine/catalog/objects/user_operator.h"
#include "sql/engine/catalog/records/kind_bodies.h"

namespace sql {
namespace {

void EncodeCallingObject(const Object& object, isochron::sql::Table* record) {
  isochron::sql::OperatorOrCast& out = *record->mutable_operator_or_cast();
  const CallingObject& body = *object.As<CallingObject>();
  for (const uint32_t type : body.types) out.add_types(type);
  out.set_routine(body.function.routine.value());
  out.set_built_in(body.function.built_in);
  for (const uint32_t type : body.function.arguments) out.add_arguments(type);
  for (const ObjectId id : body.used) out.add_used(id.value());
  if (const auto* const cast = object.As<UserCast>()) {
    out.set_context(static_cast<uint32_t>(cast->context));
    out.set_method(static_cast<uint32_t>(cast->method));
  } else if (const auto* const own = object.As<UserOperator>()) {
    out.set_result(own->result);
    out.set_commutator(own->commutator.id.value());
    out.set_built_in_commutator(own->commutator.built_in);
    out.set_negator(own->negator.id.value());
    out.set_built_in_negator(own->negator.built_in);
    out.set_restriction(own->restriction);
    out.set_join(own->join);
    out.set_hashes(own->hashes);
    out.set_merges(own->merges);
  }
}

absl::Status DecodeCallingObject(const isochron::sql::Table& record, Object* object) {
  const isochron::sql::OperatorOrCast& in = record.operator_or_cast();
  if (in.types().empty())
    return absl::DataLossError("the catalog has an operator or a cast without types");
  CallingObject& body = *object->As<CallingObject>();
  body.types.assign(in.types().begin(), in.types().end());
  body.function = {
      ObjectId(in.routine()), in.built_in(), {in.arguments().begin(), in.arguments().end()}};
  for (const uint64_t id : in.used()) body.used.emplace_back(id);
  if (auto* const cast = object->As<UserCast>()) {
    cast->context = static_cast<UserCast::Context>(in.context());
    cast->method = static_cast<UserCast::Method>(in.method());
  } else if (auto* const own = object->As<UserOperator>()) {
    own->result = in.result();
    own->commutator = {ObjectId(in.commutator()), in.built_in_commutator()};
    own->negator = {ObjectId(in.negator()), in.built_in_negator()};
    own->restriction = in.restriction();
    own->join = in.join();
    own->hashes = in.hashes();
    own->merges = in.merges();
  }
  return absl::OkStatus();
}

void RenumberCallingObject(IdMap map, Object* object) {
  CallingObject& body = *object->As<CallingObject>();
  for (uint32_t& type : body.types) MapOid(map, &type);
  body.function.routine = map(body.function.routine);
  for (uint32_t& type : body.function.arguments) MapOid(map, &type);
  for (ObjectId& id : body.used) id = map(id);
  if (auto* const own = object->As<UserOperator>()) {
    MapOid(map, &own->result);
    own->commutator.id = map(own->commutator.id);
    own->negator.id = map(own->negator.id);
  }
}

constexpr KindBody BodyOfCallingObject(decltype(KindBody::make) make) {
  return {.make = make,
          .encode = EncodeCallingObject,
          .decode = DecodeCallingObject,
          .uses = [](const Object& object) { return object.As<CallingObject>()->used; },
          .signature = [](const Object& object) { return object.As<CallingObject>()->types; },
          .renumber = RenumberCallingObject};
}

}  // namespace

const KindBody kOperatorBody = BodyOfCallingObject(CopyOrMake<UserOperator>);
const KindBody kCastBody = BodyOfCallingObject(CopyOrMake<UserCast>);

}  // namespace sql
