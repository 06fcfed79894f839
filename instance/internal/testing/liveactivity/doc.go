// Package liveactivity tests internal/activity against real servers and their command-line clients.
package liveactivity
