// The functions that return a value in PostgreSQL's binary format, such as int8send(). Applications
// build UUIDs and hashes from these bytes.
#include <string>

#include "sql/engine/expression/registry.h"
#include "sql/engine/expression/wrap.h"
#include "sql/engine/types/format.h"

namespace sql {
namespace {

std::string SendValue(const Function& self, const Datum& value) {
  return ToBinary(self.arguments[0], value);
}

constexpr FunctionEntry kSendFunctions[] = {
    {"array_send(T[]) bytea", Wrap<SendValue>, kStable},
    {"bit_send(bit) bytea", Wrap<SendValue>},
    {"boolsend(bool) bytea", Wrap<SendValue>},
    {"box_send(box) bytea", Wrap<SendValue>},
    {"bpcharsend(bpchar) bytea", Wrap<SendValue>, kStable},
    {"byteasend(bytea) bytea", Wrap<SendValue>},
    {"cash_send(money) bytea", Wrap<SendValue>},
    {"charsend(char) bytea", Wrap<SendValue>},
    {"cidr_send(cidr) bytea", Wrap<SendValue>},
    {"cidsend(cid) bytea", Wrap<SendValue>},
    {"circle_send(circle) bytea", Wrap<SendValue>},
    {"date_send(date) bytea", Wrap<SendValue>},
    {"enum_send(anyenum) bytea", Wrap<SendValue>, kStable},
    {"float4send(float4) bytea", Wrap<SendValue>},
    {"float8send(float8) bytea", Wrap<SendValue>},
    {"inet_send(inet) bytea", Wrap<SendValue>},
    {"int2send(int2) bytea", Wrap<SendValue>},
    {"int4send(int4) bytea", Wrap<SendValue>},
    {"int8send(int8) bytea", Wrap<SendValue>},
    {"interval_send(interval) bytea", Wrap<SendValue>},
    {"json_send(json) bytea", Wrap<SendValue>},
    {"jsonb_send(jsonb) bytea", Wrap<SendValue>},
    {"jsonpath_send(jsonpath) bytea", Wrap<SendValue>},
    {"line_send(line) bytea", Wrap<SendValue>},
    {"lseg_send(lseg) bytea", Wrap<SendValue>},
    {"macaddr8_send(macaddr8) bytea", Wrap<SendValue>},
    {"macaddr_send(macaddr) bytea", Wrap<SendValue>},
    {"multirange_send(M) bytea", Wrap<SendValue>, kStable},
    {"namesend(name) bytea", Wrap<SendValue>, kStable},
    {"numeric_send(numeric) bytea", Wrap<SendValue>},
    {"oidsend(oid) bytea", Wrap<SendValue>},
    {"path_send(path) bytea", Wrap<SendValue>},
    {"pg_lsn_send(pg_lsn) bytea", Wrap<SendValue>},
    {"pg_snapshot_send(pg_snapshot) bytea", Wrap<SendValue>},
    {"point_send(point) bytea", Wrap<SendValue>},
    {"poly_send(polygon) bytea", Wrap<SendValue>},
    {"range_send(R) bytea", Wrap<SendValue>, kStable},
    {"record_send(record) bytea", Wrap<SendValue>, kStable},
    {"regclasssend(regclass) bytea", Wrap<SendValue>},
    {"regcollationsend(regcollation) bytea", Wrap<SendValue>},
    {"regconfigsend(regconfig) bytea", Wrap<SendValue>},
    {"regdictionarysend(regdictionary) bytea", Wrap<SendValue>},
    {"regnamespacesend(regnamespace) bytea", Wrap<SendValue>},
    {"regoperatorsend(regoperator) bytea", Wrap<SendValue>},
    {"regopersend(regoper) bytea", Wrap<SendValue>},
    {"regproceduresend(regprocedure) bytea", Wrap<SendValue>},
    {"regprocsend(regproc) bytea", Wrap<SendValue>},
    {"regrolesend(regrole) bytea", Wrap<SendValue>},
    {"regtypesend(regtype) bytea", Wrap<SendValue>},
    {"textsend(text) bytea", Wrap<SendValue>, kStable},
    {"tidsend(tid) bytea", Wrap<SendValue>},
    {"time_send(time) bytea", Wrap<SendValue>},
    {"timestamp_send(timestamp) bytea", Wrap<SendValue>},
    {"timestamptz_send(timestamptz) bytea", Wrap<SendValue>},
    {"timetz_send(timetz) bytea", Wrap<SendValue>},
    {"tsquerysend(tsquery) bytea", Wrap<SendValue>},
    {"tsvectorsend(tsvector) bytea", Wrap<SendValue>},
    {"txid_snapshot_send(txid_snapshot) bytea", Wrap<SendValue>},
    {"uuid_send(uuid) bytea", Wrap<SendValue>},
    {"varbit_send(varbit) bytea", Wrap<SendValue>},
    {"varcharsend(varchar) bytea", Wrap<SendValue>, kStable},
    {"xid8send(xid8) bytea", Wrap<SendValue>},
    {"xidsend(xid) bytea", Wrap<SendValue>},
    {"xml_send(xml) bytea", Wrap<SendValue>, kStable},
};

}  // namespace

FunctionEntries SendFunctions() { return kSendFunctions; }

}  // namespace sql
