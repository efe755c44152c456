// SqlError: an error as an SQL client sees it. It has an SQLSTATE, a message, and optionally a
// detail, a hint and a position in the statement.
//
// It is carried in an absl::Status like any other error. Errors from lower layers have no SQLSTATE;
// ReportOf() derives one from their status code.
#ifndef SQL_ENGINE_TYPES_ERROR_H_
#define SQL_ENGINE_TYPES_ERROR_H_

#include <string>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"

namespace sql {

// PostgreSQL's five-character error codes, from errcodes.txt.
namespace sqlstate {
inline constexpr char kSuccessfulCompletion[] = "00000";
inline constexpr char kWarning[] = "01000";
inline constexpr char kPrivilegeNotRevoked[] = "01006";
inline constexpr char kPrivilegeNotGranted[] = "01007";
inline constexpr char kConnectionFailure[] = "08006";
inline constexpr char kProtocolViolation[] = "08P01";
inline constexpr char kFeatureNotSupported[] = "0A000";
inline constexpr char kInvalidGrantOperation[] = "0LP01";
inline constexpr char kCardinalityViolation[] = "21000";
inline constexpr char kDataException[] = "22000";
inline constexpr char kStringTooLong[] = "22001";
inline constexpr char kNumberOutOfRange[] = "22003";
inline constexpr char kNullNotAllowed[] = "22004";
inline constexpr char kInvalidDatetime[] = "22007";
inline constexpr char kDatetimeOverflow[] = "22008";
inline constexpr char kZoneOverflow[] = "22009";
inline constexpr char kSequenceLimitExceeded[] = "2200H";
inline constexpr char kDivisionByZero[] = "22012";
inline constexpr char kIntervalOverflow[] = "22015";
inline constexpr char kInvalidRegex[] = "2201B";
inline constexpr char kInvalidLimit[] = "2201W";
inline constexpr char kInvalidOffset[] = "2201X";
inline constexpr char kInvalidEncoding[] = "22021";
inline constexpr char kInvalidParameter[] = "22023";
inline constexpr char kStringLengthMismatch[] = "22026";
inline constexpr char kArraySubscriptError[] = "2202E";
inline constexpr char kInvalidText[] = "22P02";
inline constexpr char kInvalidBinary[] = "22P03";
inline constexpr char kBadCopyFormat[] = "22P04";
inline constexpr char kUntranslatableCharacter[] = "22P05";
inline constexpr char kIntegrityViolation[] = "23000";
inline constexpr char kRestrictViolation[] = "23001";
inline constexpr char kNotNullViolation[] = "23502";
inline constexpr char kForeignKeyViolation[] = "23503";
inline constexpr char kUniqueViolation[] = "23505";
inline constexpr char kCheckViolation[] = "23514";
inline constexpr char kExclusionViolation[] = "23P01";
inline constexpr char kCollationMismatch[] = "42P21";
inline constexpr char kIndeterminateCollation[] = "42P22";
inline constexpr char kInvalidCursorState[] = "24000";
inline constexpr char kActiveTransaction[] = "25001";
inline constexpr char kReadOnlyTransaction[] = "25006";
inline constexpr char kNoActiveTransaction[] = "25P01";
inline constexpr char kFailedTransaction[] = "25P02";
inline constexpr char kInvalidStatementName[] = "26000";
inline constexpr char kTriggeredDataChange[] = "27000";
inline constexpr char kInvalidAuthorization[] = "28000";
inline constexpr char kInvalidPassword[] = "28P01";
inline constexpr char kDependentObjects[] = "2BP01";
inline constexpr char kInvalidCursorName[] = "34000";
inline constexpr char kInvalidSavepoint[] = "3B001";
inline constexpr char kInvalidDatabase[] = "3D000";
inline constexpr char kInvalidSchema[] = "3F000";
inline constexpr char kSerializationFailure[] = "40001";
inline constexpr char kUnknownOutcome[] = "40003";
inline constexpr char kDeadlockDetected[] = "40P01";
inline constexpr char kInsufficientPrivilege[] = "42501";
inline constexpr char kSyntaxError[] = "42601";
inline constexpr char kInvalidName[] = "42602";
inline constexpr char kInvalidColumnDefinition[] = "42611";
inline constexpr char kDuplicateColumn[] = "42701";
inline constexpr char kAmbiguousColumn[] = "42702";
inline constexpr char kUndefinedColumn[] = "42703";
inline constexpr char kUndefinedObject[] = "42704";
inline constexpr char kDuplicateObject[] = "42710";
inline constexpr char kDuplicateAlias[] = "42712";
inline constexpr char kDuplicateFunction[] = "42723";
inline constexpr char kAmbiguousFunction[] = "42725";
inline constexpr char kGroupingError[] = "42803";
inline constexpr char kDatatypeMismatch[] = "42804";
inline constexpr char kWrongObjectType[] = "42809";
inline constexpr char kInvalidForeignKey[] = "42830";
inline constexpr char kCannotCoerce[] = "42846";
inline constexpr char kUndefinedFunction[] = "42883";
inline constexpr char kGeneratedAlways[] = "428C9";
inline constexpr char kReservedName[] = "42939";
inline constexpr char kUndefinedTable[] = "42P01";
inline constexpr char kUndefinedParameter[] = "42P02";
inline constexpr char kDuplicateCursor[] = "42P03";
inline constexpr char kDuplicateDatabase[] = "42P04";
inline constexpr char kDuplicatePreparedStatement[] = "42P05";
inline constexpr char kDuplicateSchema[] = "42P06";
inline constexpr char kDuplicateTable[] = "42P07";
inline constexpr char kAmbiguousAlias[] = "42P09";
inline constexpr char kInvalidColumnReference[] = "42P10";
inline constexpr char kInvalidFunctionDefinition[] = "42P13";
inline constexpr char kInvalidSchemaDefinition[] = "42P15";
inline constexpr char kInvalidTableDefinition[] = "42P16";
inline constexpr char kInvalidObjectDefinition[] = "42P17";
inline constexpr char kIndeterminateType[] = "42P18";
inline constexpr char kCheckOptionViolation[] = "44000";
inline constexpr char kInsufficientResources[] = "53000";
inline constexpr char kDiskFull[] = "53100";
inline constexpr char kOutOfMemory[] = "53200";
inline constexpr char kTooManyConnections[] = "53300";
inline constexpr char kConfigurationLimitExceeded[] = "53400";
inline constexpr char kLimitExceeded[] = "54000";
inline constexpr char kStatementTooComplex[] = "54001";
inline constexpr char kTooManyColumns[] = "54011";
inline constexpr char kNotInPrerequisiteState[] = "55000";
inline constexpr char kObjectInUse[] = "55006";
inline constexpr char kLockNotAvailable[] = "55P03";
inline constexpr char kUnsafeNewEnumValue[] = "55P04";
inline constexpr char kQueryCancelled[] = "57014";
inline constexpr char kAdminShutdown[] = "57P01";
inline constexpr char kCannotConnectNow[] = "57P03";
inline constexpr char kDatabaseDropped[] = "57P04";
inline constexpr char kIoError[] = "58030";
inline constexpr char kUndefinedFile[] = "58P01";
inline constexpr char kSnapshotTooOld[] = "72000";
inline constexpr char kInternalError[] = "XX000";
inline constexpr char kDataCorrupted[] = "XX001";
}  // namespace sqlstate

struct ErrorReport {
  std::string sqlstate;
  std::string message;
  std::string detail = {};
  std::string hint = {};
  // A zero-based byte offset in the statement's text, or -1 for no position.
  int position = -1;
  // The objects involved in a constraint violation.
  std::string table = {};
  std::string column = {};
  std::string constraint = {};
  // The name of the PostgreSQL routine that raises this error, where drivers depend on it.
  std::string routine = {};
  std::string schema = {};     // The schema of `table` or `data_type`.
  std::string data_type = {};  // The domain whose constraint is violated.
  std::string context = {};    // Where the error occurred, such as the line of a COPY.
  // The statement in a routine that `position` refers to. If empty, it is the client's statement.
  std::string query = {};
  // For a notice that has passed client_min_messages: its severity. If empty, see IsWarning().
  std::string severity = {};
};

absl::Status SqlError(ErrorReport report);
absl::Status SqlError(absl::string_view sqlstate, absl::string_view message, int position = -1);
// Returns the error "`feature` is not supported yet", with SQLSTATE 0A000.
absl::Status NotSupported(absl::string_view feature, int position = -1);

// Converts a non-OK status to a report for the client. ABORTED becomes 40001, UNKNOWN 40003,
// CANCELLED 57014, and so on. If a lower layer's message would not help the user, it becomes the
// detail.
ErrorReport ReportOf(const absl::Status& error);
// Whether a notice with this SQLSTATE has the severity WARNING rather than NOTICE.
bool IsWarning(absl::string_view sqlstate);
// Whether `error` has this SQLSTATE.
bool HasState(const absl::Status& error, absl::string_view sqlstate);
// Adds `position` to an SQL error that has no position yet.
absl::Status At(int position, absl::Status error);
// Like At(), but replaces a position that the error has.
absl::Status MovedTo(int position, absl::Status error);
// Adds a line to the context of an SQL error. Errors of lower layers stay as they are.
absl::Status WithContext(absl::Status error, absl::string_view line);
// Says that an error comes from `query`, which a routine has run. If the error has a position in
// that text, it keeps the text. Otherwise it gets `line` as context, unless that is empty.
// `shift` is added to the position.
absl::Status InQuery(absl::Status error, absl::string_view query, absl::string_view line,
                     int shift = 0);
// Returns an error that a routine raises. Whatever its SQLSTATE, it is not taken for an abort, a
// cancellation or a fault.
absl::Status RaisedError(ErrorReport report);

}  // namespace sql

#endif  // SQL_ENGINE_TYPES_ERROR_H_
