// Package remedies tries the manual's advice for applications on real servers. The tests take the settings from its pages.
package remedies
