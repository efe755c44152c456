// What other statements need to know about publications.
#ifndef SQL_ENGINE_DEFINE_PUBLICATIONS_H_
#define SQL_ENGINE_DEFINE_PUBLICATIONS_H_

#include <string>

#include "absl/status/status.h"
#include "sql/engine/catalog/objects/publication.h"
#include "sql/engine/define/editor.h"

namespace sql::define {

absl::Status CheckPublicationOwner(const Catalog& catalog, const Publication& publication,
                                   const Role& owner);
// Makes the publications of a schema follow its new name. An empty `to` means that it is dropped.
void RenamePublishedSchema(const std::string& from, const std::string& to, Editor* editor);
// Warns of each table that the editor's result makes a stream send with an identity that PostgreSQL
// cannot compare.
void WarnOfUnfindableRows(Editor* editor);

}  // namespace sql::define

#endif  // SQL_ENGINE_DEFINE_PUBLICATIONS_H_
