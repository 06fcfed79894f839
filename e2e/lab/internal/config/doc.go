// Package config defines the lab's layout: the names and addresses of nodes, Pods and Services, and the configuration
// files of the programs that run on a node.
//
// It is pure: it reads only its embedded files. It may import only the standard library.
package config
