export { Controller } from "./controller/controller.ts";
export type {
  ControllerLog,
  ControllerOptions,
} from "./controller/options.ts";
