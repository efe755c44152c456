#include "sql/engine/catalog/records/kind_bodies.h"

#include <algorithm>
#include <cstdint>
#include <utility>

#include "sql/engine/catalog/catalog.pb.h"
#include "sql/engine/catalog/objects/subscription.h"
#include "sql/engine/catalog/objects/text_search.h"
#include "sql/engine/catalog/records/extension_records.h"
#include "sql/engine/catalog/records/placement_records.h"
#include "sql/engine/catalog/records/publication_records.h"
#include "sql/engine/catalog/records/rights_records.h"
#include "sql/engine/catalog/records/routine_records.h"
#include "sql/engine/catalog/records/search_records.h"

namespace sql {
namespace {

using ObjectRecord = isochron::sql::Table;

void EncodeDatabase(const Object& object, ObjectRecord* out) {
  const auto& database = *object.As<DatabaseDefinition>();
  out->set_initial_schema_dropped(!database.initial_schema);
  for (const StoredSetting& setting : database.settings) {
    isochron::sql::StoredSetting* const record = out->add_settings();
    record->set_role(setting.role);
    record->set_every_database(setting.every_database);
    record->set_name(setting.name);
    record->set_value(setting.value);
  }
  for (const auto& one : database.placements) EncodePlacement(one, out->add_placements());
  if (database.connection_limit >= 0) out->set_connection_limit(database.connection_limit);
  if (database.id == kInitialDatabase) out->set_standby(static_cast<uint32_t>(database.standby));
  if (const auto& locale = database.locale(); locale != DatabaseDefinition::Locale()) {
    out->mutable_locale()->set_collate(locale.collate);
    out->mutable_locale()->set_ctype(locale.ctype);
    out->mutable_locale()->set_icu(locale.icu);
    out->mutable_locale()->set_provided_by_icu(locale.provided_by_icu);
  }
}

absl::Status DecodeDatabase(const ObjectRecord& in, Object* object) {
  auto& database = *object->As<DatabaseDefinition>();
  database.initial_schema = !in.initial_schema_dropped();
  if (in.has_connection_limit()) database.connection_limit = in.connection_limit();
  database.standby = static_cast<StandbyPhase>(in.standby());
  for (const auto& one : in.placements()) database.placements.push_back(DecodePlacement(one));
  if (const auto& locale = in.locale(); in.has_locale())
    database.set_locale({locale.collate(), locale.ctype(), locale.icu(), locale.provided_by_icu()});
  for (const auto& one : in.settings())
    database.settings.push_back({one.role(), one.every_database(), one.name(), one.value()});
  return absl::OkStatus();
}

void EncodeCollation(const Object& object, ObjectRecord* out) {
  const auto& collation = *object.As<CollationDefinition>();
  out->mutable_collation()->set_locale(collation.locale);
  out->mutable_collation()->set_icu(collation.icu);
  out->mutable_collation()->set_deterministic(collation.deterministic);
  out->mutable_collation()->set_version(collation.version);
}

absl::Status DecodeCollation(const ObjectRecord& in, Object* object) {
  auto& collation = *object->As<CollationDefinition>();
  collation.locale = in.collation().locale();
  collation.icu = in.collation().icu();
  collation.deterministic = in.collation().deterministic();
  collation.version = in.collation().version();
  return absl::OkStatus();
}

void EncodeSearchBody(const Object& object, ObjectRecord* out) {
  EncodeSearchObject(object, out->mutable_text_search());
}

absl::Status DecodeSearchBody(const ObjectRecord& in, Object* object) {
  DecodeSearchObject(in.text_search(), object);
  return absl::OkStatus();
}

void RenumberExtension(IdMap map, Object* object) {
  auto& extension = *object->As<ExtensionDefinition>();
  for (ObjectId& required : extension.required) required = map(required);
  for (auto& [id, acls] : std::exchange(extension.members, {})) {
    for (auto& [key, acl] : acls) {
      for (Grant& grant : acl) {
        grant.grantee = map(grant.grantee);
        grant.grantor = map(grant.grantor);
      }
    }
    extension.members[map(id)] = std::move(acls);
  }
  for (ExtensionDefinition::Dumped& dumped : extension.dumped) dumped.table = map(dumped.table);
}

void RenumberRole(IdMap map, Object* role) {
  for (Role::Membership& membership : role->As<Role>()->memberships)
    membership = {map(membership.role), map(membership.grantor), membership.admin};
}

void RenumberRoutine(IdMap map, Object* object) {
  Routine& routine = *object->As<Routine>();
  for (Routine::Parameter& parameter : routine.parameters) MapOid(map, &parameter.type);
  MapOid(map, &routine.result);
  for (Routine::Aggregate* const mode : {&routine.aggregate, &routine.moving}) {
    MapOid(map, &mode->state_type);
    for (Routine::Support* const support : {&mode->transition, &mode->inverse, &mode->final})
      support->routine = map(support->routine);
  }
  for (ObjectId& type : routine.used_types) type = map(type);
  std::ranges::sort(routine.used_types);
}

void RenumberConfiguration(IdMap map, Object* object) {
  for (auto& [token, dictionaries] : object->As<SearchConfiguration>()->mapping) {
    for (uint32_t& dictionary : dictionaries) MapOid(map, &dictionary);
  }
}

const char* NounOfRoutine(const Object& routine) {
  const Routine::Form form = routine.As<Routine>()->form;
  if (form == Routine::Form::kFunction) return nullptr;
  return form == Routine::Form::kProcedure ? "procedure" : "aggregate";
}

}  // namespace

const KindBody kLargeObjectBody = {CopyOrMake<Object>};
const KindBody kSchemaBody = {CopyOrMake<SchemaDefinition>};
const KindBody kDatabaseBody = {CopyOrMake<DatabaseDefinition>, EncodeDatabase, DecodeDatabase};
const KindBody kCollationBody = {CopyOrMake<CollationDefinition>, EncodeCollation, DecodeCollation};
const KindBody kDictionaryBody = {CopyOrMake<SearchDictionary>, EncodeSearchBody, DecodeSearchBody};

const KindBody kConfigurationBody = {
    .make = CopyOrMake<SearchConfiguration>,
    .encode = EncodeSearchBody,
    .decode = DecodeSearchBody,
    .uses = DictionariesUsedBy,
    .renumber = RenumberConfiguration,
};

const KindBody kExtensionBody = {
    .make = CopyOrMake<ExtensionDefinition>,
    .encode = [](const Object& object,
                 ObjectRecord* out) { EncodeExtension(*object.As<ExtensionDefinition>(), out); },
    .decode =
        [](const ObjectRecord& in, Object* object) {
          DecodeExtension(in, object->As<ExtensionDefinition>());
          return absl::OkStatus();
        },
    .uses = [](const Object& object) { return object.As<ExtensionDefinition>()->required; },
    .renumber = RenumberExtension,
};

const KindBody kRoleBody = {
    .make = CopyOrMake<Role>,
    .encode = [](const Object& object,
                 ObjectRecord* out) { EncodeRole(*object.As<Role>(), out->mutable_role()); },
    .decode =
        [](const ObjectRecord& in, Object* object) {
          DecodeRole(in.role(), object->As<Role>());
          return absl::OkStatus();
        },
    .renumber = RenumberRole,
};

const KindBody kRoutineBody = {
    .make = CopyOrMake<Routine>,
    .encode =
        [](const Object& object, ObjectRecord* out) {
          EncodeRoutine(*object.As<Routine>(), out->mutable_routine());
        },
    .decode =
        [](const ObjectRecord& in, Object* object) {
          static_cast<RoutineBody&>(*object->As<Routine>()) = DecodeRoutine(in.routine());
          return absl::OkStatus();
        },
    .uses = [](const Object& object) { return object.As<Routine>()->UsedObjects(); },
    .signature = [](const Object& object) { return object.As<Routine>()->InputTypes(); },
    .renumber = RenumberRoutine,
    .noun = NounOfRoutine,
};

const KindBody kPublicationBody = {
    .make = CopyOrMake<Publication>,
    .encode =
        [](const Object& object, ObjectRecord* out) {
          EncodePublication(*object.As<Publication>(), out->mutable_publication());
        },
    .decode =
        [](const ObjectRecord& in, Object* object) {
          DecodePublication(in.publication(), object->As<Publication>());
          return absl::OkStatus();
        },
};

const KindBody kSubscriptionBody = {
    .make = CopyOrMake<Subscription>,
    .encode =
        [](const Object& object, ObjectRecord* out) {
          EncodeSubscription(*object.As<Subscription>(), out->mutable_subscription());
        },
    .decode =
        [](const ObjectRecord& in, Object* object) {
          DecodeSubscription(in.subscription(), object->As<Subscription>());
          return absl::OkStatus();
        },
};

}  // namespace sql
