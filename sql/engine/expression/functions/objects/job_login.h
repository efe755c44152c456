// The setting that tells a job's session who has started the job. SESSION_USER returns it there.
// The session itself is that of the job's user, so the setting gives no right.
#ifndef SQL_ENGINE_EXPRESSION_FUNCTIONS_OBJECTS_JOB_LOGIN_H_
#define SQL_ENGINE_EXPRESSION_FUNCTIONS_OBJECTS_JOB_LOGIN_H_

namespace sql {

inline constexpr char kJobLoginSetting[] = "isochron.job_login";

}  // namespace sql

#endif  // SQL_ENGINE_EXPRESSION_FUNCTIONS_OBJECTS_JOB_LOGIN_H_
