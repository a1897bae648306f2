package dev.tidemark.server;

import io.netty.channel.DefaultFileRegion;
import io.netty.channel.FileRegion;
import java.io.IOException;
import java.nio.channels.FileChannel;

/**
 * A file slice on its way through sendfile. Netty's own region closes the file when it is done;
 * this one only lets go of the slice. Its native transport takes no other class than a subclass of
 * its own for sendfile.
 */
final class SliceRegion extends DefaultFileRegion {
  private final ChannelSlice slice;

  /** Sendfile needs the descriptor for as long as the region is queued, so only some get one. */
  static FileRegion of(ChannelSlice slice) {
    DescriptorPool descriptors = slice.file().files().descriptors();
    if (!WindowsFiles.isOnWindows(slice.file().path()) && descriptors.tryBeginTransfer()) {
      try {
        return new SliceRegion(slice, slice.file().pin());
      } catch (IOException e) {
        descriptors
            .endTransfer(); // the transfer tries again, and closes the connection if it fails
      }
    }
    return new UnpinnedSliceRegion(slice);
  }

  private SliceRegion(ChannelSlice slice, FileChannel pinned) {
    super(pinned, slice.position(), slice.length());
    this.slice = slice;
  }

  @Override
  protected void deallocate() {
    slice.file().unpin();
    slice.file().files().descriptors().endTransfer();
    slice.release();
  }
}
