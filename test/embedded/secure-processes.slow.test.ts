import { loginTests } from "../support/embedded-logins.js";

loginTests("processes");
