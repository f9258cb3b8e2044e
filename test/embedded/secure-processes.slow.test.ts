import { loginTests } from "../support/embedded-logins.ts";

loginTests("processes");
