package main

import (
	"fmt"
	"math/rand/v2"
	"time"
)

// events returns JSON documents of about 300 bytes, which compress like those of an application.
func events() [][]byte {
	all := make([][]byte, 40009)
	cities := []string{"Lyon", "Porto", "Graz", "Turku"}
	for i := range all {
		at := time.Unix(1_800_000_000+rand.Int64N(3600), 0).UTC().Format(time.RFC3339)
		all[i] = fmt.Appendf(nil, `{"eventId":"%016x","kind":"parcel.scanned","parcel":{"number":%d,"grams":%d,`+
			`"service":"next-day"},"depot":{"city":%q,"gate":%d},"state":"in-transit","source":"handheld",`+
			`"fee":%.2f,"signatureRequired":false,"scannedAt":%q,"spanId":"%016x"}`,
			rand.Uint64(), rand.IntN(1e6), rand.IntN(5000), cities[rand.IntN(len(cities))], rand.IntN(9),
			100*rand.Float64(), at, rand.Uint64())
	}
	return all
}
