package main

import (
	"fmt"
)

// flavorRatios compare the medians of MariaDB and MySQL through the Service, for each way that both have.
func (t *table) flavorRatios() (lines []string) {
	for _, way := range inOrder(t.ways, ways) {
		a, b := t.pauses[cell{way, throughService, mariadb}], t.pauses[cell{way, throughService, product}]
		if len(a) > 0 && len(b) > 0 {
			lines = append(lines, fmt.Sprintf("%s / %s, %s: %.2f (medians %s and %s)",
				mariadb, product, way, median(a).Seconds()/median(b).Seconds(), seconds(median(a)), seconds(median(b))))
		}
	}
	return lines
}
