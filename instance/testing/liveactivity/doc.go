// Package liveactivity tests internal/mysql/activity against real servers and their command-line clients.
package liveactivity
