import assert from "node:assert/strict";
import { test } from "node:test";
import { WrongPasswordError } from "./key-store.ts";
import { readPkcs12 } from "./pkcs12.ts";

/** Trust stores with the same certificate and the password "secret". */
const STORES = {
  keytool:
    "MIIDEgIBAzCCArwGCSqGSIb3DQEHAaCCAq0EggKpMIICpTCCAqEGCSqGSIb3DQEHBqCCApIwggKOAgEAMIIChwYJKoZIhvcNAQcBMGYGCSqGSIb3" +
    "DQEFDTBZMDgGCSqGSIb3DQEFDDArBBTMsvz9gsiMD8JH0UbcOb8Zm/1fpAICJxACASAwDAYIKoZIhvcNAgkFADAdBglghkgBZQMEASoEEPip0NrZ" +
    "cbD1NtFvLXgd/SyAggIQtiMOWF/8fiuQ2H3eYqprlKiKeyvDXh+eFozZSryyrCXan4gBgGdRUrCjnFEOtETJB+08FYpYprUNNIzf5bZJ01r5bBBb" +
    "9v4jGEbU1paiDawwCCzBTJMWsKO2ivqWu6fB8JavTcwtkzdjv617RhWnUajQ7eEC69KYJoIBQL28RNz0FrfZzVoeodVqZpDQWjVolADXAdSjIJ6K" +
    "t2wB6BEhRE43VJLV62+jA2BxYiFA7ACM/loKfA1fr1r+YBrEqi/Vt8fA9bNO6x5pUdHPlgmBPiDkLhpGs4VnDp/m/lg20VkSFEUR0S9C6CVRoQ4s" +
    "Vu0gTGDw1Up1fjX5z6a8H4DS6/OxSfvHEN2edi/S/WSNpwikeK4pW0AOWcO9FejIkH7AcBqvucQeJz7WsbIE6UM2OrhnFF8rNrlUDK9obduEFQv8" +
    "/8DMhFJ8xJNgqyyixx/57UtK40JAyZBo2++6gc3zI998pLtdzplwbmLaOPad8zEKlp4H/yBIXre9/uGqlVCudJ3Cwa6LSEoyMokSARZ9jW4ui0Fn" +
    "oHk41g7M6Y94R+dYEYNPb85TaMcTkVvwvJHcL/+zJhLa42wUbun63XnmT6xALGmw7erjQBg40n8jWWhvMTZMVRMv9uc6el9Jgu8JzntTXoUirBND" +
    "rXQLeftXjpogbmC3RtM3cLJGP5+W4pz/R/f4+n3DabUpDepBtpUMME0wMTANBglghkgBZQMEAgEFAAQg9edF1v4PzFSb8qKb47CwXh0Jgp42Ahqk" +
    "Mu6BV5ag7X0EFMUU+o7q4EGgj6rLtAMyZeKiz1V5AgInEA==",
  openssl:
    "MIICxwIBAzCCAn0GCSqGSIb3DQEHAaCCAm4EggJqMIICZjCCAmIGCSqGSIb3DQEHBqCCAlMwggJPAgEAMIICSAYJKoZIhvcNAQcBMFcGCSqGSIb3" +
    "DQEFDTBKMCkGCSqGSIb3DQEFDDAcBAj5WOmBOgC6AwICCAAwDAYIKoZIhvcNAgkFADAdBglghkgBZQMEASoEEKVvyLvw7GWv08Q4v80OKXeAggHg" +
    "8+cY/xm2GRTFj+n69IC+MSeRnjb4R0i0sVfW7GbWNnEpnrnrmCv8HG8kqHFfhWKWwAbtiLTG4tcJBXO4h63o4NzStFjWBbPb9eLmgF9W/I59YIMR" +
    "Qgopqhc2zlneaqUIVjloGklL6Za3ZOt/1Jt9kSYWdM6gPffJwtsP2V76ixdSX58Vci3pmkikS+2LYe/gyGwDcdWyD8AeFUrcGwKTgWHi1H6jtT4Z" +
    "ilWt19QSgPnsrt732xTux0rwzI11Cvi2Xb4vTVirjh7Sq9s2Eug9Dk4OkKI9/7bWQ8dEl8O4XGe4wyi8KsK3PDmGrnf0ZJgW8B5vAYn4acPUWVqn" +
    "9oM92DPWHmIAw6cTeNwbHz4VcQRCSCW5Xc2isKfeoPCcpNHDFroo+PQV3lQDqNJD3ote68J+ZzVh4t7fhQ7JKxkKrztYKR5rayTfWceBNxA+mIJI" +
    "cArOQLR7G9YZXg/JjmwyoYnG4gvCJTUoCYyg4EOhVBwjJVOYa4SlS1rBx887+HCHmYIZfmnFYJiLZTySlmqQj4koX2yf/wJ3/y5uBKBcWk7K6uR8" +
    "DVnMT5Sj8e80Ca9ss20iWrgOaYhCTMn8z2qWTtXCuFANvi84BKKt9GT+6Xl5AdxMXopXlmDkNGd2kpKRMEEwMTANBglghkgBZQMEAgEFAAQggccs" +
    "eYN/ynRdV0uwfuZ5R3Bpm5Hm8ZObEgvC/3v4BX8ECHbSwUWADBaTAgIIAA==",
};

for (const [tool, store] of Object.entries(STORES)) {
  const bytes = Buffer.from(store, "base64");

  test(`the certificates in a trust store written by ${tool} are found`, () => {
    const [certificate, ...others] = readPkcs12(bytes, "secret").trusted;
    assert.equal(certificate.subject, "C=DE\nO=a\\, b\nOU=x");
    assert.equal(others.length, 0);
  });

  test(`a wrong password for a trust store written by ${tool} is detected`, () => {
    for (let i = 0; i < 20; i++) assert.throws(() => readPkcs12(bytes, `wrong ${i}`), WrongPasswordError);
  });
}
