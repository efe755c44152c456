// The XML Schema documents that describe the results of table_to_xml() and its relatives. Their
// text equals PostgreSQL's.
#ifndef SQL_EXTENSIONS_XML_XML_SCHEMA_H_
#define SQL_EXTENSIONS_XML_XML_SCHEMA_H_

#include <string>
#include <vector>

#include "sql/engine/catalog/objects/table.h"
#include "sql/engine/expression/evaluate.h"
#include "sql/engine/types/type_definition.h"

namespace sql::xml_export {

// The last three arguments of all these functions.
struct Options {
  bool nulls = false;   // Whether a null has an element.
  bool forest = false;  // Whether the rows of a table lack an element around them.
  std::string target;   // The namespace, escaped for an attribute.
};

// A schema of the database, with the tables that the user may read.
struct SchemaTables {
  std::string name;
  std::vector<const Table*> tables;
};

std::string DescribeQuery(const SessionFacts& session, const Options& options,
                          const std::vector<RecordField>& columns);
std::string DescribeTable(const SessionFacts& session, const Options& options, const Table& table);
std::string DescribeSchema(const SessionFacts& session, const Options& options,
                           const SchemaTables& schema);
std::string DescribeDatabase(const SessionFacts& session, const Options& options,
                             const std::vector<SchemaTables>& schemas);

}  // namespace sql::xml_export

#endif  // SQL_EXTENSIONS_XML_XML_SCHEMA_H_
