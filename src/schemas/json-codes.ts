// The codes of JSON's punctuation, both in a string and in UTF-8.

export const QUOTE = 34;
export const COMMA = 44;
export const MINUS = 45;
export const POINT = 46;
export const ZERO = 48;
export const COLON = 58;
export const ARRAY = 91;
export const BACKSLASH = 92;
export const ARRAY_END = 93;
export const OBJECT = 123;
export const OBJECT_END = 125;
