package store

const (
	// A sample consists of evenly spaced pieces, because a part may hold several tables.
	samplePieces = 16
	samplePiece  = 16 << 10
	// minSampled is the size below which a sample costs too much of what it can save.
	minSampled = 4 << 20
	// maxGrowthPercent is how much larger level 1 may leave a sample than level 3.
	maxGrowthPercent = 2
)

// chooseLevel prefers level 1 if it compresses a sample about as well as level 3. It takes half the CPU time, and loses
// nothing on many tables, but a tenth on text.
func chooseLevel(plain []byte) (*compressor, error) {
	if len(plain) < minSampled {
		return &standard, nil
	}
	var sample [samplePieces][]byte
	stride := len(plain) / samplePieces
	for i := range sample {
		sample[i] = plain[i*stride+stride/2:][:samplePiece]
	}
	var fastSize, standardSize byteCount
	if err := fast.compress(&fastSize, sample[:]...); err != nil {
		return nil, err
	}
	if err := standard.compress(&standardSize, sample[:]...); err != nil {
		return nil, err
	}
	if fastSize*100 > standardSize*(100+maxGrowthPercent) {
		return &standard, nil
	}
	return &fast, nil
}

// byteCount is a writer that only counts.
type byteCount int

func (n *byteCount) Write(p []byte) (int, error) {
	*n += byteCount(len(p))
	return len(p), nil
}
