import type { DescribedConfig } from "../config/describe.ts";
import type { LogFields, Logger, Ports } from "../ports/index.ts";
import { ErrorCode } from "../protocol/errors.ts";

/** Kafka's level names, from least to most verbose. */
const LEVELS = ["FATAL", "ERROR", "WARN", "INFO", "DEBUG", "TRACE"] as const;
export type LogLevelName = (typeof LEVELS)[number];

const ERROR = 1;
const WARN = 2;
const INFO = 3;
const DEBUG = 4;

const ROOT = "root";
/**
 * Config source of a log level in a DescribeConfigs response (DYNAMIC_BROKER_LOGGER_CONFIG). No
 * config type is reported.
 */
const CONFIG_SOURCE = 6;
const UNKNOWN_TYPE = 0;
const SET = 0;
const DELETE = 1;

export interface LogLevelChange {
  readonly name: string;
  /** The operation (Kafka: AlterConfigOp): 0 to set the level, 1 to delete it. */
  readonly operation: number;
  readonly value: string | null;
}

interface Level {
  value: number;
  /** Whether the level was set for this logger, rather than inherited from `root`. */
  isSet: boolean;
}

/**
 * Log levels of this node, which can be changed at runtime. There is a `root` level and one level
 * per component (the `component` field of a log line). The underlying logger must log all levels.
 */
export class LogLevels {
  private readonly root: Level;
  private readonly byName: Map<string, Level>;

  constructor(root: LogLevelName = "INFO") {
    this.root = { value: LEVELS.indexOf(root), isSet: true };
    this.byName = new Map([[ROOT, this.root]]);
  }

  /** Returns `ports` with a logger that filters by these levels. */
  wrapPorts(ports: Ports): Ports {
    const logger = this.wrap(ports.logger);
    return { ...ports, logger };
  }

  /** Wraps `logger` so that it and its child loggers filter by these levels. */
  wrap(logger: Logger): Logger {
    return new LeveledLogger(this, logger, this.root);
  }

  /** Returns the level of a component, which defaults to the level of `root`. */
  levelOf(component: string): Level {
    let level = this.byName.get(component);
    if (level === undefined) {
      level = { value: this.root.value, isSet: false };
      this.byName.set(component, level);
    }
    return level;
  }

  /** Returns the levels for DescribeConfigs. */
  describe(keys: readonly string[] | null): DescribedConfig[] {
    const configs: DescribedConfig[] = [];
    for (const [name, { value }] of this.byName) {
      if (keys !== null && keys.length > 0 && !keys.includes(name)) continue;
      configs.push({
        name,
        value: LEVELS[value],
        readOnly: false,
        configSource: CONFIG_SOURCE,
        isSensitive: false,
        synonyms: [],
        configType: UNKNOWN_TYPE,
        documentation: null,
      });
    }
    return configs;
  }

  /**
   * Applies all changes and returns null, or applies none and returns the error (Kafka:
   * RuntimeLoggerManager).
   */
  change(changes: readonly LogLevelChange[], validateOnly: boolean): { code: number; message: string } | null {
    for (const each of changes) {
      const error = this.validateChange(each);
      if (error !== null) return error;
    }
    if (validateOnly) return null;
    for (const { name, operation, value } of changes) {
      const level = this.levelOf(name);
      level.isSet = operation === SET;
      level.value = operation === SET ? findLevelIndex(value) : this.root.value;
      if (name === ROOT) for (const other of this.byName.values()) if (!other.isSet) other.value = level.value;
    }
    return null;
  }

  private validateChange({ name, operation, value }: LogLevelChange): { code: number; message: string } | null {
    const invalid = (message: string) => ({ code: ErrorCode.INVALID_REQUEST, message });
    if (operation !== SET && operation !== DELETE) {
      return invalid(`Operation ${operation} is not allowed for the BROKER_LOGGER resource`);
    }
    if (!this.byName.has(name)) return { code: ErrorCode.INVALID_CONFIG, message: `Logger ${name} does not exist!` };
    if (operation === DELETE) {
      return name === ROOT ? invalid("Removing the log level of the root logger is not allowed") : null;
    }
    if (findLevelIndex(value) >= 0) return null;
    const message = `Cannot set the log level of ${name} to ${value}: must be one of ${LEVELS.join(", ")}`;
    return { code: ErrorCode.INVALID_CONFIG, message };
  }
}

function findLevelIndex(value: string | null): number {
  return (LEVELS as readonly (string | null)[]).indexOf(value);
}

class LeveledLogger implements Logger {
  private readonly levels: LogLevels;
  private readonly logger: Logger;
  private readonly level: Level;

  constructor(levels: LogLevels, logger: Logger, level: Level) {
    this.levels = levels;
    this.logger = logger;
    this.level = level;
  }

  debug(message: string, fields?: LogFields): void {
    if (this.level.value >= DEBUG) this.logger.debug(message, fields);
  }

  info(message: string, fields?: LogFields): void {
    if (this.level.value >= INFO) this.logger.info(message, fields);
  }

  warn(message: string, fields?: LogFields): void {
    if (this.level.value >= WARN) this.logger.warn(message, fields);
  }

  error(message: string, fields?: LogFields): void {
    if (this.level.value >= ERROR) this.logger.error(message, fields);
  }

  child(fields: LogFields): Logger {
    const { component } = fields;
    const level = typeof component === "string" ? this.levels.levelOf(component) : this.level;
    return new LeveledLogger(this.levels, this.logger.child(fields), level);
  }
}
