// Package image builds reproducible container images from files, without a container engine.
// Timestamps are fixed and entries are sorted. Layers are not compressed, because the images are
// loaded locally and every node would have to decompress them.
package image
