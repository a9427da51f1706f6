/**
 * Readings, events, states, settings and commands of your C code. They need no app, and go on while one is stopped.
 *
 *   static const tardi_metric_t temperature = {"temperature", "Cel"};
 *
 *   tardi_add_metric(&temperature);                          // before tardi_start() or tardi_init()
 *   tardi_record(TARDI_FROM_TASK, &temperature, celsius);    // later, from any task or interrupt
 *
 * tardigrade.h includes this file. Nothing that you add is copied, so it must be static. A name has 1 to 24 bytes,
 * and a unit has up to 8, in the style of UCUM ("Cel", "%", "V"). If a tardi_add_ function fails, the start fails
 * too, and tardi_problem() says why. The port needs `lock` and `unlock`.
 */
#pragma once

/* Readings, events and the log */

typedef struct {
  const char *name, *unit;
} tardi_metric_t;

/** Your program and its app can have 16 metrics together. */
int tardi_add_metric(const tardi_metric_t* metric);

typedef enum { TARDI_INFO, TARDI_WARNING, TARDI_ERROR, TARDI_CRITICAL } tardi_severity_t;

/*
 * These three note the time, put their data into a queue, and never wait. The queue outlasts a reset, as the rest of
 * tardi_memory does. They return TARDI_BUSY before the start. If the queue is full, they return TARDI_NO_ROOM and the
 * gateway counts the loss, so do not call again. A reading takes 19 of the TARDI_QUEUE_BYTES.
 */

/** Adds a reading, which is sent within a second. Record NAN if the sensor has failed. */
int tardi_record(tardi_context_t from, const tardi_metric_t* metric, double value);
/** Sends an event, which rules can react to. With NAN it has no value. The name is copied. */
int tardi_send_event(tardi_context_t from, const char* name, tardi_severity_t severity, double value);
/** Sends a line to `tardi logs`. It is copied, and cut at 160 bytes. Bytes that are not UTF-8 become "?". */
int tardi_send_log(tardi_context_t from, tardi_severity_t severity, const char* text);

/* States and settings. Your program and its app can have 16 of them together. */

typedef struct {
  const char *name, *unit;
  /** The gateway shows it as true or false, and your code sees 1 or 0. */
  bool is_boolean;
  /** The value until you set one. For a setting, that is only until its first change. */
  double initial;
  /** A setting takes no number outside this range. If both are 0, it takes any. */
  double min, max;
  /**
   * Gets a setting's value during the start, and later in Tardigrade's task whenever the gateway has changed it.
   * It may be NULL.
   */
  void (*on_change)(double value);
} tardi_state_t;

/** Adds a value that only your code sets, such as whether a door is open. The gateway gets its latest value. */
int tardi_add_state(const tardi_state_t* state);
/**
 * Adds a value that the gateway can set too. It is saved in the journal before it is used or confirmed. A later
 * firmware finds it by its name and unit, and uses `initial` if it is outside the new range.
 */
int tardi_add_setting(const tardi_state_t* setting);

/** Any task or interrupt may call these two. Before the start, a setting has its initial value and cannot be set. */
double tardi_get(tardi_context_t from, const tardi_state_t* state);
int tardi_set(tardi_context_t from, const tardi_state_t* state, double value);

/* Commands. Your program and its app can have 8 of them together, and 8 parameters in all. */

#define TARDI_PARAMETERS_MAX 4

typedef struct {
  const char* name;
  /** A number outside this range is refused before your function runs. */
  double min, max;
  /** The value if the caller gives none. If it is outside the range, as NAN is, the parameter is required. */
  double fallback;
} tardi_parameter_t;

typedef struct {
  const char* name;
  /**
   * Runs once for each call, in Tardigrade's task, and must return well within a second. `values` has a number for
   * each parameter. It may store a number for the caller in `result`. It returns 0, or another number if it has failed.
   */
  int (*run)(const double* values, double* result);
  tardi_parameter_t parameters[TARDI_PARAMETERS_MAX];
} tardi_command_t;

int tardi_add_command(const tardi_command_t* command);
