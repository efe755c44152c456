#include "sql/engine/catalog/records/routine_records.h"

#include "sql/engine/catalog/records/definition_records.h"

namespace sql {
namespace {

using RoutineRecord = isochron::sql::Routine;

void EncodeSupport(const Routine::Support& support, RoutineRecord::Support* out) {
  out->set_routine(support.routine.value());
  out->set_built_in(support.built_in);
}

Routine::Support DecodeSupport(const RoutineRecord::Support& in) {
  return {ObjectId(in.routine()), in.built_in()};
}

template <typename Message>
void EncodeAggregateMode(const Routine::Aggregate& aggregate, Message* out) {
  EncodeSupport(aggregate.transition, out->mutable_transition());
  EncodeSupport(aggregate.final, out->mutable_final_function());
  out->set_state_type(aggregate.state_type);
  if (aggregate.initial_state) out->set_initial_state(*aggregate.initial_state);
  out->set_final_extra(aggregate.final_extra);
}

template <typename Message>
Routine::Aggregate DecodeAggregateMode(const Message& in) {
  Routine::Aggregate mode{.transition = DecodeSupport(in.transition()),
                          .final = DecodeSupport(in.final_function()),
                          .state_type = in.state_type(),
                          .final_extra = in.final_extra()};
  if (in.has_initial_state()) mode.initial_state = in.initial_state();
  return mode;
}

}  // namespace

void EncodeRoutine(const RoutineBody& routine, RoutineRecord* out) {
  out->set_form(static_cast<uint32_t>(routine.form));
  out->set_language(static_cast<uint32_t>(routine.language));
  for (const Routine::Parameter& parameter : routine.parameters) {
    RoutineRecord::Parameter* const record = out->add_parameters();
    record->set_name(parameter.name);
    record->set_mode(static_cast<uint32_t>(parameter.mode));
    record->set_type(parameter.type);
    if (!parameter.default_value.empty())
      EncodeResolved(parameter.default_value, record->mutable_default_value());
  }
  out->set_result(routine.result);
  out->set_returns_set(routine.returns_set);
  out->set_atomic(routine.atomic);
  if (routine.statements) {
    for (const Definition& each : *routine.statements) EncodeResolved(each, out->add_statements());
  } else {
    out->set_source(routine.source);
  }
  if (routine.form == Routine::Form::kAggregate) EncodeAggregateMode(routine.aggregate, out);
  if (!routine.moving.inverse.empty()) {
    EncodeAggregateMode(routine.moving, out->mutable_moving());
    EncodeSupport(routine.moving.inverse, out->mutable_moving()->mutable_inverse());
  }
  out->set_volatility(static_cast<uint32_t>(routine.volatility));
  out->set_strict(routine.strict);
  out->set_security_definer(routine.security_definer);
  for (const Routine::Setting& setting : routine.settings) {
    isochron::sql::StoredSetting* const record = out->add_settings();
    record->set_name(setting.name);
    record->set_value(setting.value);
  }
  out->set_leakproof(routine.leakproof);
  out->set_parallel(static_cast<uint32_t>(routine.parallel));
  out->set_cost(routine.cost);
  out->set_rows(routine.rows);
  for (const ObjectId type : routine.used_types) out->add_used_types(type.value());
}

RoutineBody DecodeRoutine(const RoutineRecord& in) {
  RoutineBody routine{.form = static_cast<Routine::Form>(in.form()),
                      .language = static_cast<Routine::Language>(in.language()),
                      .result = in.result(),
                      .returns_set = in.returns_set(),
                      .source = in.source(),
                      .atomic = in.atomic(),
                      .aggregate = DecodeAggregateMode(in),
                      .moving = DecodeAggregateMode(in.moving()),
                      .volatility = static_cast<Routine::Volatility>(in.volatility()),
                      .strict = in.strict(),
                      .security_definer = in.security_definer(),
                      .leakproof = in.leakproof(),
                      .parallel = static_cast<Routine::Parallel>(in.parallel()),
                      .cost = in.cost(),
                      .rows = in.rows()};
  for (const RoutineRecord::Parameter& record : in.parameters()) {
    routine.parameters.push_back({record.name(),
                                  static_cast<Routine::Parameter::Mode>(record.mode()),
                                  record.type(), DecodeResolved(record.default_value())});
  }
  if (!in.has_source()) {
    std::vector<Definition>& statements = routine.statements.emplace();
    for (const auto& record : in.statements()) statements.push_back(DecodeResolved(record));
  }
  routine.moving.inverse = DecodeSupport(in.moving().inverse());
  for (const auto& record : in.settings())
    routine.settings.push_back({record.name(), record.value()});
  for (const uint64_t type : in.used_types()) routine.used_types.emplace_back(type);
  return routine;
}

}  // namespace sql
